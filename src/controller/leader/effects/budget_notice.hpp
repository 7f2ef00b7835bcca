// leader/effects/budget_notice.hpp — mails the coordinators of an account whose budget is near its end.
#pragma once
#include "leader/effects/effect_task.hpp"

namespace flurm::ctld {

class BudgetNotice final : public EffectTask {
 public:
  /// The gate is that of JobMail.
  BudgetNotice(EffectServices& services, const state::Effect& effect, io::FairGate& gate)
      : EffectTask(services, effect), gate_(gate) {}
  io::Task<> run() override;

 private:
  io::FairGate& gate_;
};

}  // namespace flurm::ctld

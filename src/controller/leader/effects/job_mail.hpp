// leader/effects/job_mail.hpp — runs MailProg.
#pragma once
#include "leader/effects/effect_task.hpp"

namespace flurm::ctld {

class JobMail final : public EffectTask {
 public:
  /// The gate lets a slow MailProg occupy one worker, never all.
  JobMail(EffectServices& services, const state::Effect& effect, io::FairGate& gate)
      : EffectTask(services, effect), gate_(gate) {}
  io::Task<> run() override;

 private:
  /// The run's usage and its attempt are recorded when its nodes have cleaned up.
  io::Task<> wait_for_cleanup();

  io::FairGate& gate_;
};

}  // namespace flurm::ctld

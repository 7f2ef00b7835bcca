// leader/effects/job_end.hpp — terminates a completing job on each of its nodes, after the signals that
// were ordered before its end.
#pragma once
#include "leader/effects/job_signal.hpp"
#include "leader/effects/rejections.hpp"
#include "leader/shared_order.hpp"

namespace flurm::ctld {

class JobEnd final : public EffectTask {
 public:
  JobEnd(EffectServices& services, const state::Effect& effect, const JobSignal::Latest& signals)
      : EffectTask(services, effect), signals_(signals) {}
  io::Task<> run() override;

 private:
  io::Task<> end_on(model::NodeId node);
  io::Task<Next> end_once(model::NodeId id, unsigned attempt, Rejections& rejections);

  const JobSignal::Latest& signals_;
  SharedOrder request_;
};

wire::MsgType end_message_type(state::Effect::End end);

}  // namespace flurm::ctld

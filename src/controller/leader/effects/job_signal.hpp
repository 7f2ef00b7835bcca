// leader/effects/job_signal.hpp — sends signals, suspensions and the time limits of steps to nodes.
//
// The user has been told that the request succeeded, so it is repeated for a node that is unavailable or still runs the
// job's prolog. The signals of one job reach a node in order, because a SIGCONT must not overtake its SIGSTOP. Other
// nodes do not wait for that one. The job's termination comes after them too (job_end.hpp).
#pragma once
#include <map>

#include "leader/effects/effect_task.hpp"

namespace flurm::ctld {

class JobSignal final : public EffectTask {
 public:
  /// For each job and node with signals in progress, the event that marks the end of the last one.
  using Latest = std::map<std::pair<JobId, model::NodeId>, std::shared_ptr<const io::Event>>;

  JobSignal(EffectServices& services, const state::Effect& effect, Latest& latest)
      : EffectTask(services, effect), latest_(latest) {}
  io::Task<> run() override;

 private:
  /// There are none if the job or step has no processes left.
  std::vector<model::NodeId> nodes_to_signal(const state::ClusterState& state) const;
  /// Precedes the signal for a stall. A script that exits at it is not terminated, and so would get no reason in its
  /// output.
  io::Task<> announce_stall(model::NodeId id);
  io::Task<> signal_on(model::NodeId node);
  io::Task<Next> signal_once(model::NodeId id, unsigned attempt, io::Deadline deadline);

  Latest& latest_;
};

}  // namespace flurm::ctld

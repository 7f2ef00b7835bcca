// replica/failure_log.hpp — logs job starts, node reboots, requeues and NODE_FAIL. Many commands can cause these, and
// the state machine logs nothing, so they are read from the difference between two states.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "io/timer.hpp"
#include "replica/replica.hpp"

namespace flurm::ctld {

/// Loop thread only; the replica must outlive it.
class FailureLog {
 public:
  FailureLog(io::Loop& loop, Replica& replica);

  /// Only changes made while it is enabled are logged, so neither a replay nor a follower repeats them.
  void enable(bool enabled);
  /// Call after each change of the state. Changes are compared in batches, shortly afterwards.
  void state_changed();

 private:
  void flush();
  void note_cause(const state::Command& command);
  std::string cause_of(const state::ClusterState& before, const model::Job& job) const;

  Replica& replica_;
  std::shared_ptr<const state::ClusterState> logged_;  ///< null while disabled
  std::map<JobId, std::string> causes_;  ///< of possible requeues since then, which the state does not show
  io::Timer timer_;
};

}  // namespace flurm::ctld

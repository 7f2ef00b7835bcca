// replica/failure_log.hpp — logs node reboots, requeues and NODE_FAIL. Many commands can cause these, and the state
// machine logs nothing, so they are read from the difference between two states.
#pragma once
#include <memory>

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

  Replica& replica_;
  std::shared_ptr<const state::ClusterState> logged_;  ///< null while disabled
  io::Timer timer_;
};

}  // namespace flurm::ctld

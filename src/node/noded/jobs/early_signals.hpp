// noded/jobs/early_signals.hpp — signals for steps that have not started on this node yet.
//
// srun launches a step, but its signals come through the controller. With --kill-on-bad-exit, a task on one node can
// fail and have the step killed before the launch has reached another node.
#pragma once
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/types.hpp"

namespace flurm::noded {

struct EarlySignal {
  std::uint32_t job_id = 0, step_id = 0;
  std::optional<std::uint32_t> user;    ///< the sender, who has to be the step's owner; none for root and SlurmUser
  std::optional<std::uint16_t> signal;  ///< none for REQUEST_TERMINATE_TASKS
  TimeS created_by;                     ///< a step with a later credential belongs to a later run
  bool is_success = false;              ///< KILL_NO_SIG_FAIL
};

class EarlySignals {
 public:
  static constexpr std::size_t kPerUserMax = 64, kTotalMax = 4096;

  /// Beyond the limits, the oldest one is dropped. Users do not displace root's.
  void add(EarlySignal signal);
  /// Removes those of the step, and returns the valid ones in the order of their arrival.
  std::vector<EarlySignal> take(std::uint32_t job_id, std::uint32_t step_id, std::uint32_t owner, TimeS created_at);
  void forget(std::uint32_t job_id);

 private:
  std::deque<EarlySignal> signals_;
};

}  // namespace flurm::noded

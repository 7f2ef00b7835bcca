// noded/monitor/usage_monitor.hpp — adds to each job's UsageHistory at JobAcctGatherFrequency.
#pragma once
#include <optional>

#include "io/timer.hpp"
#include "noded/context/node_context.hpp"
#include "noded/monitor/gpu_idle_times.hpp"

namespace flurm::noded {

/// Counts a step that may have begun and ended between two samples.
void note_ended_step(NodeJob& job, const exec::StepState& state);

class UsageMonitor {
 public:
  explicit UsageMonitor(NodeContext& node);
  /// At startup and after a reconfiguration.
  void configure();
  wire::JobUsageResponse report(const wire::JobUsageRequest& request) const;
  wire::GpuIdleTimes idle_gpus();

 private:
  void sample_jobs();
  void sample_gpus();

  NodeContext& node_;
  std::optional<io::Timer> timer_, gpu_timer_;
  GpuIdleTimes idle_times_;
  std::uint32_t interval_s_ = 0;
  TimeS sampling_since_;
};

}  // namespace flurm::noded

// noded/monitor/usage_history.hpp — what one job has used on this node over time. It is kept only in memory.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "wire/job_monitor.hpp"

namespace flurm::noded {

class UsageHistory {
 public:
  static constexpr std::size_t kSamplesMax = 240;

  /// Beyond kSamplesMax, neighbors are merged, so that the history always covers the whole run.
  void add(const wire::UsageSample& sample);
  const std::vector<wire::UsageSample>& samples() const { return samples_; }

  std::uint64_t ended_steps_cpu_us = 0;
  std::uint64_t sampled_cpu_us = 0;  ///< of all steps, at `sampled_at_us`
  std::int64_t sampled_at_us = 0;
  std::map<std::string, TimeS> gpu_used_at;  ///< by device file
  TimeS gpus_unknown_at;                     ///< when a step may last have used them unobserved

 private:
  std::vector<wire::UsageSample> samples_;
  std::size_t per_sample_ = 1, in_last_ = 1;  ///< how many were merged
};

}  // namespace flurm::noded

// noded/monitor/usage_history.cpp — see usage_history.hpp.
#include "noded/monitor/usage_history.hpp"

#include <algorithm>
#include <cmath>

namespace flurm::noded {
namespace {

wire::UsageSample merged_sample(const wire::UsageSample& earlier, const wire::UsageSample& later, double later_weight) {
  return {.time = later.time,
          .cpus = std::lerp(earlier.cpus, later.cpus, later_weight),
          .memory_bytes = std::max(earlier.memory_bytes, later.memory_bytes),
          .has_gpus = earlier.has_gpus || later.has_gpus,
          .gpus = std::lerp(earlier.gpus, later.gpus, later_weight),
          .gpu_memory_bytes = std::max(earlier.gpu_memory_bytes, later.gpu_memory_bytes)};
}

}  // namespace

void UsageHistory::add(const wire::UsageSample& sample) {
  if (in_last_ < per_sample_) {
    samples_.back() = merged_sample(samples_.back(), sample, 1.0 / static_cast<double>(++in_last_));
    return;
  }
  if (samples_.size() == kSamplesMax) {
    for (std::size_t i = 0; i < kSamplesMax / 2; ++i)
      samples_[i] = merged_sample(samples_[2 * i], samples_[2 * i + 1], 0.5);
    samples_.resize(kSamplesMax / 2);
    per_sample_ *= 2;
  }
  samples_.push_back(sample);
  in_last_ = 1;
}

}  // namespace flurm::noded

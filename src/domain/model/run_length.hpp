// model/run_length.hpp — how long a run may last.
#pragma once
#include <algorithm>

#include "model/partition.hpp"

namespace flurm::model {

/// The time limit, in minutes, with which a pending job would start at `now`: a deadline can shorten it.
inline std::uint32_t time_limit_at_start(const Job& job, const Partition& partition, TimeS now) {
  const std::uint32_t minutes = time_limit_in(job, partition);
  if (!job.request->deadline || minutes == 0) return minutes;
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>((job.request->deadline - now) / 60, 1, minutes));
}

/// OverTimeLimit of the partition, which may be null, or else of the cluster. kInfinite16: unlimited.
inline std::uint32_t over_time_minutes(const Settings& settings, const Partition* partition) {
  return partition && partition->over_time_limit != kNoVal16 ? partition->over_time_limit : settings.over_time_limit;
}

}  // namespace flurm::model

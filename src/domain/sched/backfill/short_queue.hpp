// sched/backfill/short_queue.hpp — a deep queue cut down to what a forecast can plan while its client waits.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "sched/queue/queue.hpp"
#include "sched/select/cluster.hpp"

namespace flurm::sched {

struct ShortQueue {
  /// The job, and the first of those before it that compete for its nodes.
  PersistentMap<model::Job> pending;
  /// By partition: for how long the others before it would fill all its CPUs, in seconds.
  std::vector<std::int64_t> left_out_s;
};

/// Nothing where all of `queue`, which was made of `pending`, takes no more than `places_max` places in a plan.
/// Source of the estimate: slurm 22.05 src/slurmctld/job_scheduler.c _delayed_job_start_time().
std::optional<ShortQueue> short_queue(const Queue& queue, const PersistentMap<model::Job>& pending,
                                      const Cluster& cluster, JobId job, std::size_t places_max, TimeS now);

}  // namespace flurm::sched

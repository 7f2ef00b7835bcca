// sched/pass/input.hpp — what a pass reads and never changes.
#pragma once
#include "sched/queue/queue.hpp"
#include "sched/select/limits.hpp"
#include "sched/timeline/inventory.hpp"

namespace flurm::sched {

/// Everything that it refers to must outlive the pass.
struct PassInput {
  const View& view;
  const Inventory& inventory;
  const Cluster& cluster;
  const Queue& queue;
  const Limits& limits;
  TimeS now;

  const model::Settings& settings() const { return inventory.settings(); }
  bool has_backfill() const { return settings().backfill && limits.backfill_jobs_max != 0; }
  const QueuedJob& queued(const QueueEntry& entry) const { return queue.jobs()[entry.job]; }
  const model::Job& job_of(const QueueEntry& entry) const { return queued(entry).as(entry.qos_choice); }
  const model::Partition& partition_of(const QueueEntry& entry) const {
    return *cluster.partitions()[entry.partition].config;
  }
  const Bitmap& partition_nodes(std::size_t partition) const { return cluster.partitions()[partition].nodes; }
  const model::Reservation& reservation_of(const QueueEntry& entry) const {
    return *inventory.reservations()[entry.reservation];
  }
  std::int64_t waited_s(const QueueEntry& entry) const { return now - queued(entry).eligible; }
  /// The time limit that the job requests, in seconds.
  std::int64_t requested_s(const QueueEntry& entry) const {
    return duration_s(job_of(entry).time_limit, &partition_of(entry));
  }
  /// The time limit that it would start with, in minutes.
  std::uint32_t time_limit_of(const QueueEntry& entry) const {
    return time_limit_under_max(job_of(entry), partition_of(entry), settings(), view.books.get());
  }
  bool plans_licenses(const QueueEntry& entry) const {
    return limits.options.bf_licenses && has_backfill() && !entry.shape->licenses.empty();
  }
  Claim claim_of(const QueueEntry& entry, const Shape& shape) const {
    return {.own = entry.reservation,
            .shape = &shape,
            .request = job_of(entry).request.get(),
            .job = &shape == entry.shape && !entry.component ? entry.id : JobId{},
            .keeps_nodes = model::keeps_nodes(job_of(entry))};
  }
};

inline bool in_reservation(const QueueEntry& entry) { return entry.reservation != kNoReservation; }
/// Whether the job stands for the tasks of an array that have not started.
inline bool has_pending_tasks(const model::Job& job) { return job.array && job.array->task == kNoVal32; }

}  // namespace flurm::sched

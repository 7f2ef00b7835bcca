// sched/backfill/short_queue.cpp — see short_queue.hpp.
#include "sched/backfill/short_queue.hpp"

#include <algorithm>

#include "sched/backfill/backfill.hpp"
#include "sched/timeline/inventory.hpp"

namespace flurm::sched {
namespace {

const model::Job& queued_job(const Queue& queue, const QueueEntry& entry) { return *queue.jobs()[entry.job].job; }

std::size_t places_in_plan(const model::Job& job) {
  return std::min<std::size_t>(job.pending_count(), kTasksPlannedMax);
}

/// One that a limit keeps waiting is in nobody's way.
bool waits_for_room(const model::Job& job) {
  using model::JobReason;
  return job.reason == JobReason::none || job.reason == JobReason::priority || job.reason == JobReason::resources;
}

/// For how long the job would fill the partition if it were spread over all of it.
double filling_s(const model::Job& job, const Demand& demand, const PartitionInfo& partition, double cpus) {
  const double of_nodes = demand.whole_node ? demand.min_nodes / static_cast<double>(partition.node_count) : 0;
  const double share = std::max(of_nodes, std::max(demand.min_cpus, demand.min_nodes) / cpus);
  return std::min(share, 1.0) * job.pending_count() *
         static_cast<double>(duration_s(job.time_limit, partition.config.get()));
}

}  // namespace

std::optional<ShortQueue> short_queue(const Queue& queue, const PersistentMap<model::Job>& pending,
                                      const Cluster& cluster, JobId job, std::size_t places_max, TimeS now) {
  const std::vector<QueueEntry>& entries = queue.entries();
  const std::vector<PartitionInfo>& partitions = cluster.partitions();
  std::size_t places = 0;
  Bitmap wanted(cluster.size());
  std::vector<std::size_t> own_turn(partitions.size());  // 0 also where it has none: nobody is before it there
  for (std::size_t i = 0; i < entries.size(); ++i) {
    places += places_in_plan(queued_job(queue, entries[i]));
    if (entries[i].id != job) continue;
    wanted |= partitions[entries[i].partition].nodes;
    own_turn[entries[i].partition] = i;
  }
  if (places <= places_max) return {};

  std::vector<bool> competes;
  std::vector<double> cpus(partitions.size()), left_out_s(partitions.size());
  for (std::size_t p = 0; p < partitions.size(); ++p) {
    competes.push_back(partitions[p].nodes.intersects(wanted));
    partitions[p].nodes.for_each([&](std::size_t node) { cpus[p] += cluster.node(static_cast<NodeIndex>(node)).cpus; });
  }
  ShortQueue out;
  const auto keep = [&](const model::Job& kept) {
    out.pending.set(kept.id.v, pending.get(kept.id.v));
    if (kept.het)
      for (JobId component : kept.het->components) out.pending.set(component.v, pending.get(component.v));
  };
  keep(*pending.find(job.v));
  places = 0;
  const std::size_t last_turn = own_turn.empty() ? 0 : std::ranges::max(own_turn);
  for (std::size_t i = 0; i < last_turn; ++i) {
    const QueueEntry& entry = entries[i];
    if (!competes[entry.partition] || !entry.shape || queue.jobs()[entry.job].begin > now) continue;
    const model::Job& other = queued_job(queue, entry);
    if (places < places_max) {
      places += places_in_plan(other);
      keep(other);
    } else if (i < own_turn[entry.partition] && waits_for_room(other) && !out.pending.find(other.id.v)) {
      left_out_s[entry.partition] +=
          filling_s(other, entry.shape->demand, partitions[entry.partition], cpus[entry.partition]);
    }
  }
  for (double seconds : left_out_s)
    out.left_out_s.push_back(static_cast<std::int64_t>(std::min<double>(seconds, kFarAhead)));
  return out;
}

}  // namespace flurm::sched

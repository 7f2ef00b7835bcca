// sched/pass/known_stops.hpp — the limits that have stopped jobs in a pass, so that equal jobs need not be placed.
//
// A limit is tested with the resources that a job would get. On a cluster with idle nodes and a full quota, each pass
// would therefore place every job of the queue.
#pragma once
#include <map>
#include <optional>
#include <tuple>

#include "sched/pass/blocking.hpp"
#include "sched/pass/starts.hpp"

namespace flurm::sched {

class KnownStops {
 public:
  KnownStops(const PassInput& in, Capacity& capacity, ShapeChoice& shapes, const Blocking& blocking,
             const Starts& starts)
      : in_(in), capacity_(capacity), shapes_(shapes), blocking_(blocking), starts_(starts) {}

  /// The limit that has stopped an equal job, if no job has got or blocked resources since; otherwise none.
  model::JobReason find(const QueueEntry& entry) {
    if (stops_.empty()) return model::JobReason::none;
    const std::optional<Kind> kind = kind_of(entry);
    const auto known = kind ? stops_.find(*kind) : stops_.end();
    return known != stops_.end() && known->second.second == version() ? known->second.first : model::JobReason::none;
  }
  void add(const QueueEntry& entry, model::JobReason limit) {
    if (const std::optional<Kind> kind = kind_of(entry)) stops_[*kind] = {limit, version()};
  }

 private:
  /// The numbers are QueuedJob::claim_kind, the QOS and the time limit. The flag says whether it has a QOS list.
  using Kind = std::tuple<const Shape*, std::uint32_t, std::uint32_t, std::uint32_t, bool>;

  /// It is empty if more than that decides about the job.
  std::optional<Kind> kind_of(const QueueEntry& entry) {
    const QueuedJob& queued = in_.queued(entry);
    const model::Job& job = in_.job_of(entry);
    const bool awaits_nodes_elsewhere = !job.request->batch && job.partition.contains(',');
    if (!queued.is_plain || job.request->deadline || job.buffer || awaits_nodes_elsewhere ||
        !capacity_.reservations().empty() || !shapes_.preferences(entry).empty())
      return std::nullopt;
    return Kind{&shapes_.of(entry), queued.claim_kind, entry.qos, job.time_limit, queued.qos_count() > 1};
  }
  std::size_t version() const { return starts_.held().size() + blocking_.held_back().size(); }

  const PassInput& in_;
  Capacity& capacity_;
  ShapeChoice& shapes_;
  const Blocking& blocking_;
  const Starts& starts_;
  std::map<Kind, std::pair<model::JobReason, std::size_t>> stops_;
};

}  // namespace flurm::sched

// sched/pass/preemption_search.hpp — finds the jobs that a pending job would preempt, and remembers failed searches.
#pragma once
#include "sched/pass/license_use.hpp"
#include "sched/pass/shape_choice.hpp"
#include "sched/preempt/preemption.hpp"

namespace flurm::sched {

class PreemptionSearch {
 public:
  using Way = Preemption::Way;

  /// `scale` is that of priority/multifactor, or null.
  PreemptionSearch(const PassInput& in, Capacity& capacity, ShapeChoice& shapes, const model::PriorityScale* scale)
      : in_(in), capacity_(capacity), shapes_(shapes) {
    if (in.view.settings.preempt.enabled()) preemption_.emplace(in.view, in.inventory, scale, in.now);
  }

  /// The jobs that are preempted so far. It is empty if preemption is disabled.
  std::optional<Preemption>& state() { return preemption_; }
  std::optional<Way> find(const QueueEntry& entry) { return find_on(entry, capacity_.available(), 0); }
  /// See Preemption::find_after().
  std::optional<Way> find_after(const QueueEntry& entry, const Bitmap& nodes, const std::vector<JobId>& ending);
  /// What the job would be allocated on idle nodes; null if it does not fit there.
  const Holding* when_idle(const QueueEntry& entry) {
    const std::optional<Holding>& holding = capacity_.when_idle(shapes_.of(entry));
    return holding ? &*holding : nullptr;
  }
  /// PreemptParameters=reclaim_licenses.
  std::optional<Way> find_for_licenses(const QueueEntry& entry, const LicenseUse& licenses);
  bool may_help_backfill(const QueueEntry& entry) {
    return preemption_ && backfill_searches_left_ > 0 && preemption_->may_help(entry, in_.job_of(entry));
  }
  /// Nothing is planned on the `unplanned` nodes for `planned_s`.
  std::optional<Way> find_in_backfill(const QueueEntry& entry, const Bitmap& unplanned, std::int64_t planned_s) {
    --backfill_searches_left_;
    return find_on(entry, unplanned, planned_s);
  }

 private:
  /// It consists of the shape, ReservationAccess::key, the user, the QOS and the planned time.
  using Key = std::tuple<const Shape*, std::uint32_t, std::uint32_t, std::uint32_t, std::int64_t>;

  std::optional<Way> find_on(const QueueEntry& entry, const Bitmap& nodes, std::int64_t planned_s);
  /// Replaces a way that exceeds a limit of accounting by one on other nodes, or returns false.
  bool obey_limits(const QueueEntry& entry, const ReservationAccess& access, const Bitmap& nodes, Way& way);
  /// Replaces `way` by one that ends no job, if the job would need fewer victims without its pauses.
  std::optional<Way> wait_out_pause(const QueueEntry& entry, const Bitmap& nodes, const Way& way);

  const PassInput& in_;
  Capacity& capacity_;
  ShapeChoice& shapes_;
  std::optional<Preemption> preemption_;
  std::set<Key> failed_;  // A search that has failed also fails later in the pass, and for a lower priority.
  std::set<std::pair<Key, std::uint32_t>> beyond_limits_;  // The number is QueuedJob::claim_kind.
  int backfill_searches_left_ = 100;
};

}  // namespace flurm::sched

// sched/pass/pass.hpp — one scheduling pass. It starts jobs in queue order, and then leaves the blocked ones to
// backfill.
//
// The pass owns its parts. Each part uses only those that are declared before it.
#pragma once
#include "sched/pass/group_reclaim.hpp"
#include "sched/pass/het_jobs.hpp"
#include "sched/pass/known_stops.hpp"
#include "sched/types/explain.hpp"
#include "sched/types/offer.hpp"

namespace flurm::sched {

class Pass {
 public:
  /// All arguments must outlive the pass. `usage` equals that of the inventory, and the pass adds what it starts.
  Pass(const PassInput& in, Usage& usage, Placer& placer, acct::Running& running, const model::PriorityScale* scale,
       KeptPlan& kept_plan)
      : in_(in),
        kept_plan_(kept_plan),
        quotas_(in_, running),
        capacity_(in_, usage, placer, blocking_.available(), quotas_.accounting()),
        preemption_(in_, capacity_, shapes_, scale) {}
  Pass(const Pass&) = delete;
  Pass& operator=(const Pass&) = delete;

  /// Exactly one of run(), examine() and offers() may be called.
  Plan run();
  /// What keeps a queued job waiting after the pass.
  Explanation examine(JobId job);
  /// See Planner::offers().
  std::vector<StartOffer> offers(const std::vector<model::Job>& smallest);
  /// When and where a pending job is planned to run, after run().
  std::optional<Forecast> forecast(JobId job) const { return decisions_.forecast(job); }

 private:
  SlotSearch make_slots();
  void schedule(SlotSearch& slots);
  void start_in_order();
  void consider(const QueueEntry& entry);
  bool waits_for_reservation(const QueueEntry& entry);
  void find_nodes(const QueueEntry& entry);
  void start_tasks(const QueueEntry& entry);
  bool start_task(const QueueEntry& entry, std::uint32_t task);
  /// Blocking::stop_at(), unless borrowers can make room under the limit.
  bool stop_at_firm(const QueueEntry& entry, model::JobReason limit);
  Outcome place_now(const QueueEntry& entry, Holding& holding);
  void wait_for_licenses(const QueueEntry& entry, std::uint32_t task);
  void wait_for_nodes(const QueueEntry& entry, Outcome outcome);
  model::JobReason limit_without_nodes(const QueueEntry& entry, Outcome outcome);
  std::string unavailable_nodes(const Shape& shape) const;
  std::string scattered_nodes(const Shape& shape) const;

  PassInput in_;
  KeptPlan& kept_plan_;
  Decisions decisions_{in_};
  Quotas quotas_;
  Blocking blocking_{in_, quotas_.accounting(), decisions_};
  Capacity capacity_;
  LicenseUse licenses_{in_, capacity_};
  Avoidance avoidance_{in_, capacity_};
  ShapeChoice shapes_{in_, quotas_.accounting(), licenses_.layers(), avoidance_};
  RunTimes run_times_{in_, capacity_};
  PreemptionSearch preemption_;
  GroupReclaim reclaim_{in_, quotas_, preemption_};
  Starts starts_{in_, {decisions_, quotas_, capacity_, licenses_, avoidance_, run_times_, preemption_.state()}};
  KnownStops stops_{in_, capacity_, shapes_, blocking_, starts_};
  HetJobs het_jobs_{in_,
                    {decisions_, blocking_, quotas_.accounting(), capacity_, licenses_, shapes_, run_times_,
                     preemption_.state(), starts_}};
  std::vector<const QueueEntry*> order_;  // It is empty for the order of the queue.
};

}  // namespace flurm::sched

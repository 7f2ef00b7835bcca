// sched/pass/pass.cpp — see pass.hpp.
#include "sched/pass/pass.hpp"

#include <algorithm>

#include "base/crash_context.hpp"
#include "sched/explain/gpus_out_of_service.hpp"
#include "sched/pass/backfill_cycle.hpp"
#include "sched/pass/examination.hpp"
#include "sched/pass/offer_search.hpp"
#include "sched/select/topology.hpp"

namespace flurm::sched {

using model::JobReason;

Plan Pass::run() {
  SlotSearch slots = make_slots();
  schedule(slots);
  slots.finish(decisions_.forecasts());
  return decisions_.finish();
}

Explanation Pass::examine(JobId job) {
  return examine_job(in_, {decisions_, blocking_, quotas_, capacity_, licenses_, shapes_, order_}, run(), job);
}

std::vector<StartOffer> Pass::offers(const std::vector<model::Job>& smallest) {
  SlotSearch slots = make_slots();
  schedule(slots);
  OfferSearch search(in_, {blocking_, quotas_.accounting(), capacity_, avoidance_, slots.backfill()});
  std::vector<StartOffer> found(smallest.size());
  for (std::size_t i = 0; i < found.size(); ++i) found[i] = search.offer_for(smallest[i]);
  return found;
}

SlotSearch Pass::make_slots() {
  return {in_, {capacity_, licenses_, shapes_, run_times_, starts_, kept_plan_, decisions_.plan().backfill}};
}

void Pass::schedule(SlotSearch& slots) {
  start_in_order();
  if (!in_.has_backfill() || !in_.limits.backfills_now || blocking_.held_back().size() == 0) return;
  BackfillCount& count = decisions_.plan().backfill;
  count = {.ran = true, .queue = static_cast<std::uint32_t>(blocking_.held_back().size())};
  count.ended_early = !run_backfill(in_, {decisions_, blocking_, quotas_, capacity_, licenses_, shapes_, run_times_,
                                          preemption_, reclaim_, starts_, het_jobs_, slots});
}

/// It goes to the end of the queue, because a job that can start may follow any number that cannot.
void Pass::start_in_order() {
  const auto test = [&](const QueueEntry& entry) {
    if (entry.behind_already && !in_reservation(entry) && blocking_.is_blocked(entry.partition) &&
        !blocking_.is_stopped(entry.partition))
      blocking_.hold_back(entry);
    else if (const JobStatus status = decisions_.status(entry.job); !status.started && !status.awaits_victims)
      consider(entry);
  };
  if (preemption_.state()) order_ = preemption_.state()->order(in_.queue);
  het_jobs_.reorder(order_);
  const std::span entries(in_.queue.entries());
  const std::vector<Placement>& starts = decisions_.plan().starts;
  for (std::size_t from = 0; from < entries.size() && starts.size() < in_.limits.starts_max; from += Queue::kStretch) {
    const auto stretch = entries.subspan(from, std::min(Queue::kStretch, entries.size() - from));
    if (order_.empty() && blocking_.hold_back_stretch(stretch, in_.queue.only_behind(from / Queue::kStretch))) continue;
    for (std::size_t i = from; i < from + stretch.size(); ++i) test(order_.empty() ? entries[i] : *order_[i]);
  }
}

void Pass::consider(const QueueEntry& entry) {
  const crash::JobScope scope(entry.id.v);
  const QueuedJob& queued = in_.queued(entry);
  if (entry.component && in_.job_of(entry).het->offset != 0) return;
  if (queued.begin > in_.now) return decisions_.set_reason(entry.job, JobReason::begin_time);
  if (queued.throttled && !quotas_.array_may_grow(*queued.job))
    return decisions_.set_reason(entry.job, JobReason::array_task_limit);
  if (blocking_.stop_at(entry, reclaim_.firm(entry, quotas_.known_before(entry)))) return;
  if (in_reservation(entry)) {
    if (waits_for_reservation(entry)) return;
  } else if (blocking_.is_stopped(entry.partition)) {
    return decisions_.set_reason(entry.job, JobReason::priority);
  } else if (blocking_.is_blocked(entry.partition)) {
    // An earlier reason about licenses or nodes may still be true.
    if (queued.told_reason != JobReason::licenses && queued.told_reason != JobReason::node_not_avail)
      decisions_.set_reason(entry.job, JobReason::priority);
    else if (!decisions_.status(entry.job).has_reason)
      decisions_.set_reason(entry.job, queued.told_reason, queued.job->state_desc);
    return blocking_.hold_back(entry);
  }
  if (!entry.shape) return decisions_.set_reason(entry.job, JobReason::bad_constraints);
  if (entry.component) return het_jobs_.start(entry);
  if (queued.job->request->batch || !queued.job->partition.contains(',')) return find_nodes(entry);
  blocking_.with_awaited_nodes(entry.job, [&] { find_nodes(entry); });
}

/// The job's reservation is not in force, or a job further up waits in it. A magnetic one keeps no job waiting.
bool Pass::waits_for_reservation(const QueueEntry& entry) {
  const model::Reservation& own = in_.reservation_of(entry);
  const bool asked_for = !in_.job_of(entry).request->reservation.empty();
  const bool in_force = own.active(in_.now) && (!own.nodes.empty() || own.has(model::resv_flag::any_nodes));
  if (own.binds() && !in_force) {
    if (asked_for) decisions_.set_reason(entry.job, JobReason::reservation);
    return true;
  }
  if (!blocking_.is_reservation_blocked(entry.reservation)) return false;
  if (asked_for) decisions_.set_reason(entry.job, JobReason::priority);
  if (asked_for || in_.limits.options.bf_allow_magnetic_slot) blocking_.hold_back(entry);
  return true;
}

void Pass::find_nodes(const QueueEntry& entry) {
  if (in_.partition_nodes(entry.partition).count_and(blocking_.available()) >= entry.shape->demand.min_nodes)
    return start_tasks(entry);
  decisions_.set_reason(entry.job, JobReason::resources,
                        "Nodes required for job are DOWN, DRAINED or reserved for jobs in higher priority partitions");
  blocking_.hold_back(entry);
  if (!blocking_.blocks_nothing(entry)) blocking_.block_behind(entry);
}

/// Starts one job, or as many tasks of an array as fit.
void Pass::start_tasks(const QueueEntry& entry) {
  const model::Job& job = in_.job_of(entry);
  const bool many = has_pending_tasks(job);
  model::TaskSet left = decisions_.tasks_left(entry);
  if (many && left.empty()) return;
  JobStatus& status = decisions_.edit(entry.job);
  do {
    const std::uint32_t task = many ? left.first() : kNoVal32;
    if (!quotas_.array_may_grow(job)) {
      if (!status.awaits_victims) decisions_.set_reason(entry.job, JobReason::array_task_limit);
      return;
    }
    if (!licenses_.are_free(entry)) return wait_for_licenses(entry, task);
    if (!start_task(entry, task)) return;
    if (many) left.erase(task);
  } while (!left.empty());
  status.started = !status.awaits_victims;
}

/// Returns whether the job or task has its resources, at once or when its victims have gone.
bool Pass::start_task(const QueueEntry& entry, std::uint32_t task) {
  if (blocking_.stop_at(entry, stops_.find(entry))) return false;
  JobReason limit = quotas_.before(entry);
  if (stop_at_firm(entry, limit)) return false;
  const bool is_deferred = blocking_.is_deferred(entry) && !in_reservation(entry);
  std::optional<Preemption::Way> way(std::in_place);
  const Outcome outcome = place_now(entry, way->holding);
  if (outcome != Outcome::placed)
    way = outcome == Outcome::busy && !is_deferred ? preemption_.find(entry) : std::nullopt;
  if (!way) {
    wait_for_nodes(entry, outcome);
    return false;
  }
  if (limit == JobReason::none) limit = quotas_.after(entry, way->holding);
  if (stop_at_firm(entry, limit)) return false;
  if (is_deferred) {
    decisions_.set_reason(entry.job, JobReason::priority);
    blocking_.hold_back(entry);
    return false;
  }
  if (limit != JobReason::none) way = reclaim_.complete(entry, *way, capacity_.available());
  if (!way) return !blocking_.stop_at(entry, limit);
  if (outcome == Outcome::placed && limit == JobReason::none)
    starts_.start(entry, task, std::move(way->holding));
  else
    starts_.preempt_for(entry, task, std::move(*way));
  return true;
}

bool Pass::stop_at_firm(const QueueEntry& entry, JobReason limit) {
  if (!blocking_.stop_at(entry, reclaim_.firm(entry, limit))) return false;
  stops_.add(entry, limit);
  return true;
}

Outcome Pass::place_now(const QueueEntry& entry, Holding& holding) {
  for (const ShapeChoice::Preference& choice : shapes_.preferences(entry)) {
    if (capacity_.place_now(entry, *choice.shape, holding) != Outcome::placed) continue;
    if (quotas_.after(entry, holding) != JobReason::none) continue;
    holding.preferred = choice.has_preferred_features;
    return Outcome::placed;
  }
  return capacity_.place_now(entry, shapes_.of(entry), holding);
}

void Pass::wait_for_licenses(const QueueEntry& entry, std::uint32_t task) {
  const bool may_preempt = !decisions_.status(entry.job).awaits_victims &&
                           (!blocking_.needs_backfill(entry.partition) || in_reservation(entry));
  auto way = may_preempt ? preemption_.find_for_licenses(entry, licenses_) : std::nullopt;
  if (way && quotas_.before(entry) == JobReason::none && quotas_.after(entry, way->holding) == JobReason::none) {
    starts_.preempt_for(entry, task, std::move(*way));
  } else if (in_.plans_licenses(entry) && !blocking_.blocks_nothing(entry)) {
    blocking_.hold_back(entry);
    blocking_.defer_to_backfill(entry.partition);
  }
  decisions_.set_reason(entry.job, JobReason::licenses);
}

/// A job that waits for nodes is checked with its request, and with what idle nodes would allocate to it.
JobReason Pass::limit_without_nodes(const QueueEntry& entry, Outcome outcome) {
  const JobReason limit = quotas_.accounting().unplaced(in_.job_of(entry), entry.partition);
  const bool has_limits = (in_.view.settings.enforce & model::enforce_flag::limits) || in_.view.budgets;
  if (limit != JobReason::none || outcome != Outcome::busy || !has_limits || in_reservation(entry)) return limit;
  const std::optional<Holding>& holding = capacity_.when_idle(shapes_.of(entry));
  return holding ? quotas_.after(entry, *holding) : JobReason::none;
}

void Pass::wait_for_nodes(const QueueEntry& entry, Outcome outcome) {
  if (stop_at_firm(entry, limit_without_nodes(entry, outcome))) return;
  // A job that a magnetic reservation draws still has its turn outside.
  const bool has_slot = in_.limits.options.bf_allow_magnetic_slot && outcome == Outcome::busy;
  if (in_reservation(entry) && in_.job_of(entry).request->reservation.empty() && !has_slot) return;
  switch (outcome) {
    case Outcome::placed:
      return;
    case Outcome::never:
      decisions_.set_reason(entry.job, JobReason::bad_constraints);
      break;
    case Outcome::node_limit:
      decisions_.set_reason(entry.job, JobReason::part_node_limit);
      break;
    case Outcome::not_available:
      decisions_.set_reason(entry.job, JobReason::node_not_avail, unavailable_nodes(*entry.shape));
      break;
    case Outcome::busy:
      decisions_.set_reason(entry.job, JobReason::resources, scattered_nodes(*entry.shape));
      break;
    case Outcome::maintenance:
      decisions_.set_reason(entry.job, JobReason::node_not_avail, "ReqNodeNotAvail, Reserved for maintenance");
      break;
    case Outcome::reserved:
      decisions_.set_reason(entry.job, JobReason::reservation);
      break;
  }
  // Backfill also gets a job whose nodes are not available, because a job further up may only be waiting for them.
  if (outcome != Outcome::never && outcome != Outcome::node_limit) blocking_.hold_back(entry);
  blocking_.block_for(entry, outcome);
}

/// Slurm 26.05 says this if there are enough nodes, but they are not close together.
std::string Pass::scattered_nodes(const Shape& shape) const {
  const Demand& demand = shape.demand;
  if (!in_.cluster.partitions()[shape.partition].topology->has_units()) return "";
  Bitmap idle = shape.nodes & blocking_.available();
  idle.for_each([&](std::size_t i) {
    if (!capacity_.usage().idle(static_cast<NodeIndex>(i))) idle.clear(i);
  });
  if (idle.count() < demand.min_nodes) return "";
  const bool in_segments = demand.segment != 0 && demand.segment < demand.min_nodes;
  return in_segments ? "No suitable topology unit found for segment" : "No suitable topology unit found";
}

std::string Pass::unavailable_nodes(const Shape& shape) const {
  Bitmap nodes = in_.partition_nodes(shape.partition);
  nodes.and_not(shape.demand.follows(ClientRule::awaited_nodes_are_available) ? in_.inventory.usable()
                                                                              : blocking_.available());
  if (shape.required.size() != 0) nodes &= shape.required;
  if (nodes.none()) nodes = nodes_lacking_gpus(in_.cluster, shape);
  if (nodes.none()) return "ReqNodeNotAvail, May be reserved for other job";
  return "ReqNodeNotAvail, UnavailableNodes:" + in_.cluster.hostlist(nodes);
}

}  // namespace flurm::sched

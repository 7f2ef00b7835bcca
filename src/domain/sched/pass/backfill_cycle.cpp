// sched/pass/backfill_cycle.cpp — see backfill_cycle.hpp.
#include "sched/pass/backfill_cycle.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/crash_context.hpp"
#include "sched/backfill/budget.hpp"
#include "sched/backfill/free_counts.hpp"

namespace flurm::sched {
namespace {

using model::JobReason;

class BackfillCycle {
 public:
  BackfillCycle(const PassInput& in, const BackfillParts& parts)
      : in_(in),
        parts_(parts),
        budget_(in.limits.options, in.limits.backfill_jobs_max, in.cluster.partitions().size()),
        free_(in.cluster, in.inventory.usable(), parts.capacity.usage()),
        backlog_s_(in.cluster.partitions().size()) {}

  bool run() {
    if (!in_.limits.report_starts && !parts_.preemption.state() && free_.is_full()) return false;
    list_jobs();
    if (in_.limits.policy.uses_predictions) find_firm_nodes();
    if (in_.limits.policy.shortest_first) put_shortest_first();
    const std::size_t all = turns_.size();
    for (std::size_t next = 0; drop_needless_turns(next); ++next) take(turns_[next]);
    return turns_.size() == all;
  }

 private:
  enum class Purpose : std::uint8_t {
    guard,  // Plan the job only if it is the first of its partition, or has waited long.
    probe,  // Start it if that is possible now.
    plan,
  };
  struct Turn {
    const QueueEntry* entry;
    Budget::Ticket ticket;
    Purpose purpose = Purpose::plan;
  };
  /// If a job cannot start now, no later job of its kind can.
  using Kind = std::tuple<const Shape*, std::uint32_t, std::uint32_t, std::uint32_t, ReservationIndex, std::uint32_t,
                          std::uint32_t>;

  bool is_planned(const QueueEntry& entry) const { return decisions_.status(entry.job).forecast != 0; }
  bool is_settled(const QueueEntry& entry) const {
    const JobStatus status = decisions_.status(entry.job);
    return status.started || status.awaits_victims ||
           (parts_.blocking.is_stopped(entry.partition) && !in_reservation(entry));
  }
  std::int64_t limit_s(const QueueEntry& entry) const {
    return duration_s(in_.queued(entry).time_limit, &in_.partition_of(entry));
  }
  Kind kind_of(const QueueEntry& entry) const {
    const QueuedJob& job = in_.queued(entry);
    const bool is_plain = job.is_plain && !entry.shape->anywhere && !entry.shape->unbooted &&
                          (parts_.capacity.reservations().empty() || job.job->request->warn_time == 0);
    const Shape* shape = &parts_.shapes.avoidance().without_paused(*entry.shape, entry.reservation, *job.job);
    const std::uint32_t minutes = job.in_each_qos ? in_.job_of(entry).time_limit : job.time_limit;
    const std::uint32_t listed_qos = job.in_each_qos ? entry.qos : 0;
    return {shape, minutes, job.user, job.claim_kind, entry.reservation, is_plain ? 0 : entry.id.v, listed_qos};
  }

  /// The fraction of its partition that the job needs.
  double width(const QueueEntry& entry) const {
    const Demand& demand = entry.shape->demand;
    const model::Partition& partition = in_.partition_of(entry);
    const double nodes = demand.whole_node ? demand.min_nodes : 0, cpus = std::max(demand.min_cpus, demand.min_nodes);
    return std::min(1.0,
                    std::max(nodes / std::max(partition.total_nodes, 1U), cpus / std::max(partition.total_cpus, 1U)));
  }

  /// Jobs that wait for something other than resources get no turn, and so use none of the budget.
  void list_jobs() {
    parts_.blocking.clear_stops();  // The jobs behind a stopped one were not held back.
    turns_.reserve(parts_.blocking.held_back().size());
    for (const QueueEntry& entry : parts_.blocking.held_back().entries()) {
      if (!entry.shape || is_settled(entry)) continue;
      ++decisions_.plan().backfill.looked;
      if (parts_.blocking.stop_at(entry, parts_.reclaim.firm(entry, parts_.quotas.known_before(entry)))) continue;
      if (in_.plans_licenses(entry) || parts_.licenses.are_free(entry))
        turns_.push_back({&entry, budget_.enroll(in_.queued(entry), entry.partition)});
    }
    parts_.blocking.clear_stops();
    budget_.divide();
  }

  /// While the first job of a partition is guarded, no prediction may delay it any further.
  void find_firm_nodes() {
    std::set<std::uint32_t> seen;
    for (const Turn& turn : turns_)
      if (seen.insert(turn.entry->partition).second && is_guarded(*turn.entry))
        parts_.run_times.make_firm(turn.entry->partition);
  }

  /// Guarded jobs are planned first, and the others are then probed in the order of their predicted run times. The
  /// turns in queue order follow, to give the remaining jobs their expected starts.
  void put_shortest_first() {
    std::vector<Turn> turns;
    std::vector<std::tuple<bool, std::int64_t, std::int64_t, std::size_t>> ranks;
    turns.reserve(2 * turns_.size());
    for (const Turn& turn : turns_) {
      const QueueEntry& entry = *turn.entry;
      if (free_.may_fit(*entry.shape))
        ranks.emplace_back(!in_reservation(entry), -std::int64_t{entry.tier},
                           in_.limits.policy.uses_predictions
                               ? parts_.run_times.corrected_s(in_.job_of(entry), limit_s(entry))
                               : parts_.run_times.predicted_s(in_.job_of(entry), limit_s(entry)),
                           turns.size());
      turns.push_back({turn.entry, turn.ticket, Purpose::guard});
    }
    std::ranges::sort(ranks);
    for (const auto& rank : ranks) turns.emplace_back(turns_[std::get<3>(rank)]).purpose = Purpose::probe;
    turns.insert(turns.end(), turns_.begin(), turns_.end());
    turns_ = std::move(turns);
  }

  /// A job that needs its whole partition is guarded after a quarter of the guard time.
  bool is_guarded(const QueueEntry& entry) const {
    const std::int64_t waited_s = in_.waited_s(entry);
    return static_cast<double>(waited_s) * (1 + 3 * width(entry)) >= in_.limits.policy.guard_s ||
           waited_s >= in_.limits.policy.starvation_s;
  }

  /// A turn only affects later ones, so those after the last one that matters are dropped. Each reservation can rule
  /// out more jobs; that is checked after 1, 2, 4, … plans. Returns whether turn `next` remains.
  bool drop_needless_turns(std::size_t next) {
    const bool searches = plans_ >= next_search_at_;
    if (searches) next_search_at_ = 2 * plans_;
    const auto matters = [&](const Turn& turn) {
      if (in_.limits.focus.v != 0 && turn.entry->id != in_.limits.focus && !turn.entry->component) return false;
      return in_.limits.report_starts || (may_start(turn) && (!searches || !is_ruled_out(*turn.entry)));
    };
    while (turns_.size() > next && !matters(turns_.back())) turns_.pop_back();
    return turns_.size() > next;
  }

  bool may_start(const Turn& turn) {
    const QueueEntry& entry = *turn.entry;
    return turn.ticket.tasks != 0 &&
           (entry.component || free_.may_fit(*entry.shape) || parts_.preemption.may_help_backfill(entry)) &&
           !is_settled(entry);
  }

  /// Whether its owner has no influence on where and when it fits.
  bool is_same_for_all_users(const QueueEntry& entry) {
    const Demand& demand = entry.shape->demand;
    return !in_.limits.by_predictions && !in_.limits.policy.uses_predictions &&
           parts_.capacity.reservations().empty() && !demand.same_user_only && !parts_.capacity.usage().has_owner() &&
           demand.max_nodes == demand.min_nodes && &parts_.licenses.layers().narrowed_or_whole(entry) == entry.shape;
  }

  bool is_ruled_out(const QueueEntry& entry) {
    constexpr std::size_t kSearchesMax = 2000;
    if (entry.component || parts_.preemption.may_help_backfill(entry)) return false;
    Kind kind = kind_of(entry);
    if (is_same_for_all_users(entry)) std::get<2>(kind) = std::get<3>(kind) = 0;
    if (ruled_out_.contains(kind)) return true;
    const crash::JobScope scope(entry.id.v);
    Backfill::Search search{.duration_s = parts_.run_times.planned_s(entry), .now_only = true, .is_out_of_turn = true};
    if (ruled_out_.size() == kSearchesMax || slots_.find_best(entry, search) || slots_.find_shorter(entry, true))
      return false;
    ruled_out_.insert(kind);
    return true;
  }

  std::uint32_t plans_for(const Turn& turn) const {
    const QueueEntry& entry = *turn.entry;
    std::uint32_t plans = turn.purpose == Purpose::probe ? 0 : budget_.plans_for(turn.ticket);
    if (plans != 0 && turn.purpose == Purpose::guard && (in_.limits.policy.uses_predictions || !is_guarded(entry)))
      plans = has_reservation_.contains({entry.partition, entry.reservation}) ? 0 : 1;
    if (plans == 0 || is_planned(entry) || parts_.blocking.blocks_nothing(entry)) return 0;
    return parts_.quotas.accounting().reserves_nothing(in_.job_of(entry)) ? 0 : plans;
  }

  void take(const Turn& turn) {
    const QueueEntry& entry = *turn.entry;
    if (is_settled(entry)) return;
    const bool is_focus = entry.id == in_.limits.focus;
    if (!is_focus || !in_.limits.by_predictions) {
      if (const std::uint32_t plans = plans_for(turn); plans != 0) return plan(turn, plans);
      if (turn.purpose != Purpose::guard) probe(turn);
    }
    if (turn.purpose != Purpose::plan || !in_.limits.report_starts || is_settled(entry) || is_planned(entry)) return;
    if (is_focus)
      estimate(turn);
    else if (!in_reservation(entry))
      add_to_backlog(entry);
  }

  void plan(const Turn& turn, std::uint32_t plans) {
    const QueueEntry& entry = *turn.entry;
    const crash::JobScope scope(entry.id.v);
    const Allowance allowance{.plans = plans, .backlog_s = backlog_s(entry)};
    const Spent spent = entry.component ? parts_.het_jobs.plan(entry, slots_, allowance) : plan_tasks(entry, allowance);
    budget_.charge_plans(turn.ticket, spent.plans, spent.reservations);
    plans_ += spent.plans;
    if (spent.reservations != 0) has_reservation_.emplace(entry.partition, entry.reservation);
  }

  /// Plans one job, or the first tasks of an array: those that start now, and as many more as are allowed.
  Spent plan_tasks(const QueueEntry& entry, Allowance allowance) {
    Backfill& backfill = slots_.backfill();
    const model::Job& job = in_.job_of(entry);
    const bool many = has_pending_tasks(job);
    model::TaskSet left = decisions_.tasks_left(entry);
    if (many && left.empty()) return {};
    JobStatus& status = decisions_.edit(entry.job);
    Spent spent;
    while (parts_.quotas.array_may_grow(job)) {
      JobReason limit = parts_.quotas.before(entry);
      if (parts_.blocking.stop_at(entry, parts_.reclaim.firm(entry, limit))) break;
      ++decisions_.plan().backfill.tried;
      const std::uint32_t task = many ? left.first() : kNoVal32;
      Backfill::Search search{parts_.run_times.planned_s(entry), allowance.plans == 0};
      std::optional<Backfill::Slot> slot = slots_.find_best(entry, search);
      const std::int64_t duration = search.duration_s;
      const auto starts = [&] { return slot && slot->start == in_.now; };
      std::uint32_t minutes = kNoVal32;
      std::optional<Preemption::Way> way;
      if (!starts() && parts_.licenses.are_free(entry)) {
        if (auto shorter = slots_.find_shorter(entry)) {
          std::tie(slot, minutes) = std::move(*shorter);
        } else if (parts_.preemption.may_help_backfill(entry)) {
          way = parts_.preemption.find_in_backfill(entry, backfill.unplanned(duration), duration);
          if (!way && slot && slot->sample) slot = slots_.find_best(entry, search);  // Its group has named nodes now.
        }
      }
      if (way) slot = {in_.now, way->holding};
      if (slot && limit == JobReason::none) limit = parts_.quotas.after(entry, slot->resources());
      const bool fails = !slot || (!lifts(entry, limit, duration, *slot, way) && parts_.blocking.stop_at(entry, limit));
      if ((fails || !starts()) && allowance.plans != 0) ++spent.plans;
      if (fails) break;
      const std::size_t booked = backfill.booked();
      if (slots_.take(entry, *slot, minutes == kNoVal32 ? duration : std::int64_t{minutes} * 60)) ++spent.reservations;
      auto sooner = starts() || status.forecast != 0 ? std::nullopt : slots_.forecast_after_pause(entry, slot->start);
      if (sooner) decisions_.set_forecast(entry.job, std::move(*sooner));
      if (backfill.booked() != booked && status.forecast == 0 && in_.limits.report_starts)
        slots_.name_later(decisions_.forecasts().size(), booked);
      if (way)
        parts_.starts.preempt_for(entry, task, std::move(*way));
      else if (starts())
        parts_.starts.start(entry, task, std::move(slot->holding), minutes);
      else if (status.forecast == 0)
        decisions_.set_forecast(entry.job, forecast_of(entry, *slot, allowance.backlog_s));
      if (!starts() && in_.plans_licenses(entry) && status.reason == JobReason::priority &&
          !parts_.licenses.are_free(entry))
        status.reason = JobReason::licenses;  // They are unused, but planned for a job further up.
      if (many) left.erase(task);
      if (left.empty()) status.started = starts() && !status.awaits_victims;
      if (left.empty() || (!starts() && spent.plans == allowance.plans)) break;
    }
    return spent;
  }

  /// Whether borrowers can make room under the limit: when the slot begins, or now. Then `way` names them.
  bool lifts(const QueueEntry& entry, JobReason limit, std::int64_t duration_s, Backfill::Slot& slot,
             std::optional<Preemption::Way>& way) {
    if (limit == JobReason::none || parts_.reclaim.firm(entry, limit) != JobReason::none) return false;
    if (slot.start != in_.now) return true;
    if (!parts_.licenses.are_free(entry)) return false;
    way = way ? parts_.reclaim.complete(entry, *way, slots_.backfill().unplanned(duration_s))
              : parts_.reclaim.complete(entry, {.holding = slot.holding}, {});
    if (way) slot = {in_.now, way->holding};
    return way.has_value();
  }

  Forecast forecast_of(const QueueEntry& entry, const Backfill::Slot& slot, std::int64_t delay_s) const {
    return parts_.run_times.forecast_of(entry, slot.start + delay_s, slot.resources());
  }

  void probe(const Turn& turn) {
    if (!budget_.has_probe(turn.ticket) || !may_start(turn)) return;
    const Kind kind = kind_of(*turn.entry);
    if (failed_.contains(kind)) return;
    plan(turn, 0);
    if (is_settled(*turn.entry)) return;
    failed_.insert(kind);
    budget_.charge_probe(turn.ticket);
  }

  /// A job that is not planned still delays those behind it: by about the time for which it would fill the partition.
  void add_to_backlog(const QueueEntry& entry) {
    const std::int64_t seconds = in_.limits.by_predictions ? parts_.run_times.planned_s(entry) : limit_s(entry);
    const double tasks = in_.queued(entry).throttled ? 1 : in_.queued(entry).tasks;
    backlog_s_[entry.partition] += width(entry) * tasks * static_cast<double>(seconds);
  }
  std::int64_t backlog_s(const QueueEntry& entry) const {
    return static_cast<std::int64_t>(std::min<double>(backlog_s_[entry.partition], kFarAhead));
  }

  /// The job cannot start now, so it has to wait at least until something changes.
  void estimate(const Turn& turn) {
    const QueueEntry& entry = *turn.entry;
    if (turn.ticket.tasks == 0) decisions_.edit(entry.job).exceeds_backfill_budget = true;
    if (entry.component) return;
    const TimeS change = std::min(slots_.backfill().next_change(), parts_.capacity.reservations().next_end(in_.now));
    const Claim claim = in_.claim_of(entry, parts_.shapes.of(entry));
    const auto slot = slots_.find(entry, claim, {parts_.run_times.planned_s(entry), false, change});
    if (!slot || parts_.reclaim.firm(entry, parts_.quotas.after(entry, slot->resources())) != JobReason::none) return;
    Forecast forecast = forecast_of(entry, *slot, backlog_s(entry));
    forecast.is_reserved = false;
    decisions_.set_forecast(entry.job, slots_.forecast_after_pause(entry, slot->start).value_or(forecast));
  }

  const PassInput& in_;
  BackfillParts parts_;
  Decisions& decisions_ = parts_.decisions;
  SlotSearch& slots_ = parts_.slots;
  Budget budget_;
  FreeCounts free_;
  std::vector<Turn> turns_;
  std::vector<double> backlog_s_;                                         // The index is the partition.
  std::set<std::pair<std::uint32_t, ReservationIndex>> has_reservation_;  // The number is a partition.
  std::set<Kind> failed_;                                                 // These have failed in their turn.
  std::set<Kind> ruled_out_;  // These have failed before their turn, which is free of charge.
  std::uint32_t plans_ = 0, next_search_at_ = 1;
};

}  // namespace

bool run_backfill(const PassInput& in, const BackfillParts& parts) { return BackfillCycle(in, parts).run(); }

}  // namespace flurm::sched

// sched/pass_backfill_cycle.cpp — the second half of a pass: which blocked jobs backfill considers, in which order.
#include <algorithm>
#include <set>
#include <tuple>
#include "base/crash_context.hpp"
#include "sched/backfill/budget.hpp"
#include "sched/backfill/free_counts.hpp"
#include "sched/pass.hpp"

namespace flurm::sched {

class Pass::BackfillCycle {
 public:
  explicit BackfillCycle(Pass& pass)
      : pass_(pass),
        limits_(pass.limits_),
        budget_(limits_.options, limits_.backfill_jobs_max, pass.cluster_.partitions().size()),
        free_(pass.cluster_, pass.inventory_.usable(), pass.usage_),
        backlog_s_(pass.cluster_.partitions().size()) {}

  /// Returns whether every job had its turn.
  bool run() {
    if (!limits_.report_starts && !pass_.preemption_ && free_.is_full()) return false;
    list_jobs();
    if (limits_.policy.uses_predictions) find_firm_nodes();
    if (limits_.policy.shortest_first) put_shortest_first();
    const std::size_t all = turns_.size();
    for (std::size_t next = 0; drop_needless_turns(next); ++next) take(turns_[next]);
    if (slots_) pass_.plan_.backfill.kept = slots_->taken_over();
    if (pass_.with_plan_) {
      show_plan();
      return true;
    }
    for (const auto& [place, number] : pass_.unnamed_) {
      Bitmap nodes(pass_.cluster_.size());
      for (const NodeIndex node : slots_->booked_nodes(number)) nodes.set(node);
      pass_.planned_[place].nodes = pass_.cluster_.hostlist(nodes);
    }
    return turns_.size() == all;
  }

  void show_plan() { pass_.with_plan_(slots()); }

 private:
  enum class Purpose : std::uint8_t {
    guard,  // plan the job only if it is the first of its partition, or has waited long
    probe,  // start it if that is possible now
    plan,
  };
  struct Turn {
    const QueueEntry* entry;
    Budget::Ticket ticket;
    Purpose purpose = Purpose::plan;
  };
  /// If a job cannot start now, no later job of its kind can.
  using Kind = std::tuple<const Shape*, std::uint32_t, std::uint32_t, std::uint32_t, ReservationIndex, std::uint32_t>;

  const QueuedJob& queued(const QueueEntry& entry) const { return pass_.queue_.jobs()[entry.job]; }
  Answer answer(const QueueEntry& entry) const { return std::as_const(pass_.answers_)[entry.job]; }
  bool is_settled(const QueueEntry& entry) const {
    return answer(entry).started || answer(entry).makes_way ||
           (pass_.stopped_[entry.partition] && entry.reservation == kNoReservation);
  }
  std::int64_t limit_s(const QueueEntry& entry) const {
    return duration_s(queued(entry).time_limit, &pass_.partition_of(entry));
  }
  Kind kind_of(const QueueEntry& entry) const {
    const QueuedJob& job = queued(entry);
    const bool is_plain = job.is_plain && !entry.shape->anywhere && !entry.shape->unbooted &&
                          (pass_.reservations_.empty() || job.job->request->warn_time == 0);
    const Shape* shape = &pass_.without_paused_nodes(*entry.shape, entry.reservation, *job.job);
    return {shape, job.time_limit, job.user, job.claim_kind, entry.reservation, is_plain ? 0 : entry.id.v};
  }

  /// The fraction of its partition that the job needs.
  double width(const QueueEntry& entry) const {
    const Demand& demand = entry.shape->demand;
    const model::Partition& partition = pass_.partition_of(entry);
    const double nodes = demand.whole_node ? demand.min_nodes : 0, cpus = std::max(demand.min_cpus, demand.min_nodes);
    return std::min(1.0,
                    std::max(nodes / std::max(partition.total_nodes, 1U), cpus / std::max(partition.total_cpus, 1U)));
  }

  /// Built on first use, because most cycles that only look for starts need no search.
  Backfill& slots() {
    if (slots_) return *slots_;
    const Inventory& inventory = pass_.inventory_;
    const auto predicted_end = [&](const model::Job& job) {
      if (limits_.by_predictions) return job.start_time + pass_.predicted_s(job, kWithoutLimitS);
      const TimeS end = job.start_time + std::int64_t{job.predicted_s};
      return end > pass_.now_ ? end : kNever;  // one that is overdue has its time limit
    };
    const bool predicts = limits_.by_predictions || limits_.policy.uses_predictions;
    if (predicts)
      predicted_ = inventory.predicted_timelines(predicted_end, limits_.by_predictions ? Bitmap() : pass_.firm_nodes_,
                                                 pass_.now_);
    profile_.emplace(pass_.cluster_, predicts ? predicted_ : inventory.timelines(),
                     predicts ? nullptr : &pass_.kept_plan_.bounds());
    slots_.emplace(inventory, pass_.placer_, *profile_, pass_.reservations_, pass_.usage_,
                   predicts ? without_memory_ : pass_.kept_plan_, pass_.now_);
    for (const auto& [holding, until] : pass_.started_) slots_->hold(holding, until);
    if (limits_.options.bf_licenses) pass_.plan_license_releases();
    return *slots_;
  }

  /// Jobs that wait for something other than resources get no turn, and so use none of the budget.
  void list_jobs() {
    std::ranges::fill(pass_.stopped_, 0);  // who is behind such a job is not here
    turns_.reserve(pass_.held_back_.size());
    for (const QueueEntry& entry : pass_.held_back_.entries()) {
      if (!entry.shape || is_settled(entry)) continue;
      ++pass_.plan_.backfill.looked;
      const model::JobReason limit = pass_.assoc_limits_.before(queued(entry), entry.partition);
      if (limit != model::JobReason::none)
        pass_.stop(entry, limit);
      else if (pass_.plans_licenses(entry) || pass_.has_licenses(entry))
        turns_.push_back({&entry, budget_.enroll(queued(entry), entry.partition)});
    }
    std::ranges::fill(pass_.stopped_, 0);
    budget_.divide();
  }

  /// While the first job of a partition is guarded, no prediction may delay it any further.
  void find_firm_nodes() {
    std::set<std::uint32_t> seen;
    for (const Turn& turn : turns_)
      if (seen.insert(turn.entry->partition).second && is_guarded(*turn.entry))
        pass_.firm_nodes_ |= pass_.cluster_.partitions()[turn.entry->partition].nodes;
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
        ranks.emplace_back(entry.reservation == kNoReservation, -std::int64_t{entry.tier},
                           limits_.policy.uses_predictions ? pass_.corrected_s(pass_.job_of(entry), limit_s(entry))
                                                           : pass_.predicted_s(pass_.job_of(entry), limit_s(entry)),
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
    const std::int64_t waited_s = pass_.waited_s(entry);
    return static_cast<double>(waited_s) * (1 + 3 * width(entry)) >= limits_.policy.guard_s ||
           waited_s >= limits_.policy.starvation_s;
  }

  /// A turn only affects later ones, so those after the last one that matters are dropped. Each reservation can rule
  /// out more jobs; that is checked after 1, 2, 4, … plans. Returns whether turn `next` remains.
  bool drop_needless_turns(std::size_t next) {
    const bool searches = plans_ >= next_search_at_;
    if (searches) next_search_at_ = 2 * plans_;
    const auto matters = [&](const Turn& turn) {
      if (limits_.focus.v != 0 && turn.entry->id != limits_.focus && !turn.entry->component) return false;
      return limits_.report_starts || (may_start(turn) && (!searches || !is_ruled_out(*turn.entry)));
    };
    while (turns_.size() > next && !matters(turns_.back())) turns_.pop_back();
    return turns_.size() > next;
  }

  bool may_start(const Turn& turn) {
    const QueueEntry& entry = *turn.entry;
    return turn.ticket.tasks != 0 && (entry.component || free_.may_fit(*entry.shape) || pass_.may_preempt(entry)) &&
           !is_settled(entry);
  }

  /// Whether its owner has no influence on where and when it fits.
  bool is_same_for_all_users(const QueueEntry& entry) {
    const Demand& demand = entry.shape->demand;
    return !limits_.by_predictions && !limits_.policy.uses_predictions && pass_.reservations_.empty() &&
           !demand.same_user_only && !pass_.usage_.has_owner() && demand.max_nodes == demand.min_nodes &&
           &pass_.layered_shape(entry) == entry.shape;
  }

  bool is_ruled_out(const QueueEntry& entry) {
    constexpr std::size_t kSearchesMax = 2000;
    if (entry.component || pass_.may_preempt(entry)) return false;
    Kind kind = kind_of(entry);
    if (is_same_for_all_users(entry)) std::get<2>(kind) = std::get<3>(kind) = 0;
    if (ruled_out_.contains(kind)) return true;
    const crash::JobScope scope(entry.id.v);
    Backfill::Search search{.duration_s = pass_.planned_s(entry), .now_only = true, .is_out_of_turn = true};
    if (ruled_out_.size() == kSearchesMax || pass_.best_slot(entry, slots(), search) ||
        pass_.shorter(entry, slots(), true))
      return false;
    ruled_out_.insert(kind);
    return true;
  }

  std::uint32_t plans_for(const Turn& turn) const {
    const QueueEntry& entry = *turn.entry;
    std::uint32_t plans = turn.purpose == Purpose::probe ? 0 : budget_.plans_for(turn.ticket);
    if (plans != 0 && turn.purpose == Purpose::guard && (limits_.policy.uses_predictions || !is_guarded(entry)))
      plans = has_reservation_.contains({entry.partition, entry.reservation}) ? 0 : 1;
    return plans == 0 || answer(entry).planned != 0 || pass_.reserves_nothing(entry) ? 0 : plans;
  }

  void take(const Turn& turn) {
    const QueueEntry& entry = *turn.entry;
    if (is_settled(entry)) return;
    const bool is_focus = entry.id == limits_.focus;
    if (!is_focus || !limits_.by_predictions) {
      if (const std::uint32_t plans = plans_for(turn); plans != 0) return plan(turn, plans);
      if (turn.purpose != Purpose::guard) probe(turn);
    }
    if (turn.purpose != Purpose::plan || !limits_.report_starts || is_settled(entry) || answer(entry).planned != 0)
      return;
    if (is_focus)
      estimate(turn);
    else if (entry.reservation == kNoReservation)
      add_to_backlog(entry);
  }

  void plan(const Turn& turn, std::uint32_t plans) {
    const QueueEntry& entry = *turn.entry;
    const crash::JobScope scope(entry.id.v);
    const Allowance allowance{.plans = plans, .backlog_s = backlog_s(entry)};
    const Spent spent =
        entry.component ? pass_.plan_together(entry, slots(), allowance) : pass_.plan_tasks(entry, slots(), allowance);
    budget_.charge_plans(turn.ticket, spent.plans, spent.reservations);
    plans_ += spent.plans;
    if (spent.reservations != 0) has_reservation_.emplace(entry.partition, entry.reservation);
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
    const std::int64_t seconds = limits_.by_predictions ? pass_.planned_s(entry) : limit_s(entry);
    const double tasks = queued(entry).throttled ? 1 : queued(entry).tasks;
    backlog_s_[entry.partition] += width(entry) * tasks * static_cast<double>(seconds);
  }
  std::int64_t backlog_s(const QueueEntry& entry) const {
    return static_cast<std::int64_t>(std::min<double>(backlog_s_[entry.partition], kFarAhead));
  }

  /// The job cannot start now, so it has to wait at least until something changes.
  void estimate(const Turn& turn) {
    const QueueEntry& entry = *turn.entry;
    if (turn.ticket.tasks == 0) pass_.focus_is_excluded_ = true;
    if (entry.component) return;
    Backfill& backfill = slots();
    const TimeS change = std::min(backfill.next_change(), pass_.reservations_.next_end(pass_.now_));
    const auto slot = pass_.find_slot(entry, pass_.claim_of(entry, pass_.shape_of(entry)), backfill,
                                      {pass_.planned_s(entry), false, change});
    if (!slot || pass_.over_limit(entry, slot->resources()) != model::JobReason::none) return;
    Forecast forecast = pass_.forecast_of(entry, slot->start + backlog_s(entry), slot->resources());
    forecast.is_reserved = false;
    pass_.answer_planned(entry.job, pass_.forecast_after_pause(entry, backfill, slot->start).value_or(forecast));
  }

  Pass& pass_;
  const Limits& limits_;
  Budget budget_;
  FreeCounts free_;
  std::vector<Turn> turns_;
  std::vector<double> backlog_s_;  // by partition
  std::set<std::pair<std::uint32_t, ReservationIndex>>
      has_reservation_;       // partitions, and advance reservations in them
  std::set<Kind> failed_;     // in their turn
  std::set<Kind> ruled_out_;  // before their turn, which is free of charge
  std::uint32_t plans_ = 0, next_search_at_ = 1;
  std::vector<Timeline> predicted_;
  KeptPlan without_memory_;
  std::optional<Profile> profile_;
  std::optional<Backfill> slots_;
};

void Pass::show_empty_plan() {
  if (with_plan_) BackfillCycle(*this).show_plan();
}

void Pass::backfill() {
  plan_.backfill = {.ran = true, .queue = static_cast<std::uint32_t>(held_back_.size())};
  plan_.backfill.ended_early = !BackfillCycle(*this).run();
}

}  // namespace flurm::sched

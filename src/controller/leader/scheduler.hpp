// leader/scheduler.hpp — runs the planner whenever something changed, and proposes what it decides.
#pragma once
#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "io/timer.hpp"
#include "leader/controller_context.hpp"
#include "leader/jobs/group_access.hpp"
#include "leader/pauses.hpp"
#include "leader/reservations/reservation_keeper.hpp"
#include "sched/types/plan.hpp"
#include "translate/promoter.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::ctld {

/// Whether the pause after a pass is cut short when a job ends. While ends make others start, nodes would stand idle
/// for the pause; where they do not, as before a large job, each end would cost a pass.
class Patience {
 public:
  /// A pass has looked at a state with so many jobs that had nodes.
  void passed(std::size_t active, std::size_t starts) {
    if (starts != 0 || has_room(active)) ends_help_ = starts != 0;
    active_ = active + starts;
  }
  bool is_over(std::size_t active) const { return ends_help_ && has_room(active); }

 private:
  bool has_room(std::size_t active) const { return active < active_; }
  std::size_t active_ = 0;
  bool ends_help_ = false;
};

/// The same for submissions: the pause is cut short while new jobs start at once, and not while they only join a queue.
class NewJobs {
 public:
  /// A pass has looked at `state`.
  void passed(const state::ClusterState& state, const sched::Plan& plan) {
    const auto is_new = [&](const sched::Placement& start) { return start.job.v >= first_id_; };
    if (state.totals.submitted != submitted_) start_at_once_ = std::ranges::any_of(plan.starts, is_new);
    submitted_ = state.totals.submitted;
    first_id_ = state.federation.job_id(state.next_job_id).v;
  }
  bool are_waiting(const state::ClusterState& state) const {
    return start_at_once_ && state.totals.submitted != submitted_;
  }

 private:
  std::uint64_t submitted_ = 0;
  std::uint32_t first_id_ = 0;
  bool start_at_once_ = false;
};

/// Backfill of a deep queue takes long, and that of many wide jobs seconds. Meanwhile nothing starts, even in an empty
/// partition. After such a pass the next ones go without it for four times as long.
class BackfillPace {
 public:
  /// A pass with backfill has ended. `has_started`: backfill started a job.
  void passed(std::uint64_t now_ms, std::uint64_t took_ms, bool has_started) {
    may_give_way_ = took_ms >= kSlowInVainMs;
    if (took_ms >= (has_started ? kSlowMs : kSlowInVainMs)) due_ms_ = now_ms + std::min(4 * took_ms, kLongestMs);
  }
  bool is_due(std::uint64_t now_ms) const { return now_ms >= due_ms_; }
  /// Whether a slow backfill that is due lets a pass for new jobs go first. It does so once.
  bool gives_way() { return std::exchange(may_give_way_, false); }
  std::uint64_t left_ms(std::uint64_t now_ms) const { return due_ms_ - std::min(due_ms_, now_ms); }

 private:
  static constexpr std::uint64_t kSlowMs = 125, kSlowInVainMs = 5;
  static constexpr std::uint64_t kLongestMs = 30'000;  // Slurm's bf_interval
  std::uint64_t due_ms_ = 0;
  bool may_give_way_ = false;
};

/// One pass at a time, on a worker thread, on a snapshot; requests that come during a pass are met by one further
/// pass. So nothing ever waits for the scheduler. Loop thread only.
class Scheduler {
 public:
  Scheduler(ControllerContext& context, ReservationKeeper& reservations)
      : context_(context),
        reservations_(reservations),
        pause_(context.loop),
        backfill_timer_(context.loop, [this] { request(); }) {}

  /// Asks for a pass on the newest state. Nothing happens while another controller leads.
  void request();
  /// This controller leads now.
  void start() {
    stopped_ = false;
    request();
  }
  /// No further passes; what the one under way decides comes to nothing.
  void stop() {
    stopped_ = true;
    backfill_timer_.stop();
    group_access_.stop();
  }

 private:
  io::Task<> run();
  /// Whether a pass is likely to start a job, so that it should not wait.
  bool is_urgent() const;
  /// For a pass on `state` that begins at this moment of the steady clock.
  sched::Limits limits(const state::ClusterState& state, std::uint64_t now_ms);
  /// Moves borrowers whose quota has freed up. False: that did not come into the log.
  io::Task<bool> promote(std::vector<sched::Promotion> promotions);
  /// For a state without pending jobs, which needs no pass.
  io::Task<bool> promote_only(std::shared_ptr<const state::ClusterState> snapshot);
  /// Has the state follow the plan. False: it did not come into the log.
  io::Task<bool> commit(sched::Plan plan, const state::ClusterState& planned_on);
  io::Task<bool> commit_part(state::Schedule part, const state::ClusterState& planned_on);

  ControllerContext& context_;
  ReservationKeeper& reservations_;
  std::shared_ptr<sched::Planner> planner_ = std::make_shared<sched::Planner>();  // shared with the worker
  std::shared_ptr<Promoter> promoter_ = std::make_shared<Promoter>();             // likewise
  Pauses pause_;
  io::Timer backfill_timer_;  // runs while a pass that went without backfill is the last one
  GroupAccess group_access_{context_, [this] { request(); }};
  Patience patience_;
  NewJobs new_jobs_;
  BackfillPace pace_;
  std::uint64_t starts_told_ms_ = 0;  // when a plan last told of expected starts
  bool running_ = false, wanted_ = false, stopped_ = true;
};

}  // namespace flurm::ctld

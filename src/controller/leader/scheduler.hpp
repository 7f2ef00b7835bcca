// leader/scheduler.hpp — runs the planner whenever something changed, and proposes what it decides.
#pragma once
#include <algorithm>
#include <cstdint>
#include <memory>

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

/// Backfill of many wide jobs takes seconds, in which nothing starts, even in an empty partition. After such a pass the
/// next ones go without it for four times as long.
class BackfillPace {
 public:
  /// A pass with backfill has ended.
  void passed(std::uint64_t now_ms, std::uint64_t took_ms) {
    if (took_ms >= kSlowMs) due_ms_ = now_ms + std::min(4 * took_ms, kLongestMs);
  }
  bool is_due(std::uint64_t now_ms) const { return now_ms >= due_ms_; }

 private:
  static constexpr std::uint64_t kSlowMs = 125;        // the pause after a quicker one is four times as long already
  static constexpr std::uint64_t kLongestMs = 30'000;  // Slurm's bf_interval
  std::uint64_t due_ms_ = 0;
};

/// One pass at a time, on a worker thread, on a snapshot; requests that come during a pass are met by one further
/// pass. So nothing ever waits for the scheduler. Loop thread only.
class Scheduler {
 public:
  Scheduler(ControllerContext& context, ReservationKeeper& reservations)
      : context_(context), reservations_(reservations), pause_(context.loop) {}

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
    group_access_.stop();
  }

 private:
  io::Task<> run();
  /// For a pass on `state` that begins at this moment of the steady clock.
  sched::Limits limits(std::uint64_t now_ms);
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
  GroupAccess group_access_{context_, [this] { request(); }};
  Patience patience_;
  BackfillPace pace_;
  std::uint64_t starts_told_ms_ = 0;  // when a plan last told of expected starts
  bool running_ = false, wanted_ = false, stopped_ = true;
};

}  // namespace flurm::ctld

// sched/pass/slot_search.hpp — the backfill slots of one pass: when a job can have both its nodes and its licenses.
#pragma once
#include "sched/backfill/backfill.hpp"
#include "sched/pass/starts.hpp"

namespace flurm::sched {

/// What backfill may do for a job that cannot start now.
struct Allowance {
  std::uint32_t plans = 0;     ///< It may search so often for a later start.
  std::int64_t backlog_s = 0;  ///< This is added to the expected start, for the unplanned jobs ahead.
};
struct Spent {
  std::uint32_t plans = 0, reservations = 0;
};

/// LimitFit::obey() for a slot that begins now.
void fit_slot_to_limits(Backfill& backfill, LimitFit& limits, const model::Job& job, const Claim& claim,
                        std::int64_t duration_s, Backfill::Slot& slot);

class SlotSearch {
 public:
  using Slot = Backfill::Slot;
  struct Parts {
    Capacity& capacity;
    LicenseUse& licenses;
    ShapeChoice& shapes;
    RunTimes& run_times;
    const Starts& starts;
    KeptPlan& kept_plan;
    BackfillCount& count;
  };

  SlotSearch(const PassInput& in, const Parts& parts) : in_(in), parts_(parts) {}

  /// It is built on first use, because most cycles that only look for starts need no search.
  Backfill& backfill();
  std::optional<Slot> find(const QueueEntry& entry, const Claim& claim, Backfill::Search search);
  /// Tries the job's preferences first. The duration of `search` grows if nodes have to reboot.
  std::optional<Slot> find_best(const QueueEntry& entry, Backfill::Search& search);
  /// --time-min: a slot that begins now, and the most minutes for which it delays no other job.
  std::optional<std::pair<Slot, std::uint32_t>> find_shorter(const QueueEntry& entry, bool is_out_of_turn = false);
  /// The job's start on a paused node, if that comes before `planned`. Nothing is reserved for it there.
  std::optional<Forecast> forecast_after_pause(const QueueEntry& entry, TimeS planned);
  /// Returns whether resources were reserved for a later start.
  bool take(const QueueEntry& entry, const Slot& slot, std::int64_t duration_s);
  /// The forecast with this index gets the nodes of a slot of Backfill::booked() in finish().
  void name_later(std::size_t forecast, std::size_t booked) { unnamed_.emplace_back(forecast, booked); }
  /// No slot may be sought or taken after this.
  void finish(std::vector<Forecast>& forecasts);

 private:
  std::optional<Slot> find_with_licenses(const QueueEntry& entry, const Claim& claim, Backfill::Search search);

  const PassInput& in_;
  Parts parts_;
  std::vector<Timeline> predicted_;
  KeptPlan without_memory_;
  std::optional<Profile> profile_;
  std::optional<Backfill> backfill_;
  std::vector<std::pair<std::size_t, std::size_t>> unnamed_;
};

}  // namespace flurm::sched

// sched/explain/idle_trial.hpp — when a job would start if it had the cluster to itself: no job starts earlier than
// that, and one that does not start there never will.
#pragma once
#include "sched/types/explain.hpp"

namespace flurm::sched {

/// All nodes are in service, all partitions are up and no usage is on record. Reservations stay.
class IdleTrial {
 public:
  /// `job` and its other components are eligible in `view`, and may start from `begin` on.
  IdleTrial(const View& view, const Limits& limits, const model::Job& job, TimeS begin, Recurrence recurrence);

  struct Verdict {
    TimeS start;                        ///< 0: never
    std::vector<Obstacle> obstacles{};  ///< why never
    bool has_started = false;           ///< otherwise `start` is only as far as the search came
  };
  /// `job` is the one of the constructor, or a changed copy.
  Verdict run(const model::Job& job);
  /// A job that exceeds a limit on the nodes that the scheduler prefers may be within it on others.
  bool starts_on_other_nodes(const model::Job& job);

 private:
  /// Drops those that are too far behind.
  void advance_reservations(TimeS time);
  /// When the first of the obstacles ends; 0 if waiting removes none.
  TimeS next_chance(const std::vector<Obstacle>& obstacles, TimeS after) const;

  Planner planner_;
  View view_;
  Limits limits_;
  TimeS begin_, horizon_;    // after the horizon, reservations only repeat themselves
  std::size_t passes_left_;  // for all calls of run()
  Recurrence recurrence_;
  std::vector<std::shared_ptr<const model::Reservation>> reservations_;
};

}  // namespace flurm::sched

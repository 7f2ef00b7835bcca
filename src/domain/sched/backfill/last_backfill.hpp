// sched/backfill/last_backfill.hpp — what the last pass's backfill found, for a pass that would find the same.
//
// Backfill reads the first jobs that are held back, and nothing behind the last one that it has time for. While a loop
// of sbatch fills a long queue, each pass would therefore search the same places again. The planner drops this memory
// when the second, the cluster, what runs or what accounting knows is another; the pass compares the jobs. A backfill
// that started something, or made way for it, leaves none.
#pragma once
#include <memory>
#include <variant>
#include <vector>

#include "sched/timeline/reservations.hpp"
#include "sched/types/plan.hpp"

namespace flurm::sched {

struct LastBackfill {
  struct Entry {
    std::shared_ptr<const model::Job> job;  ///< a job that has changed is another object
    std::uint32_t partition = 0;
    ReservationIndex reservation = kNoReservation;
  };
  struct Finding {
    std::size_t entry = 0;
    std::variant<model::JobReason, Forecast> what;  ///< a limit of accounting stops it, or it has this place
  };

  std::vector<Entry> entries;  ///< the jobs held back, as far as it came; empty: nothing is remembered
  bool had_time_left = false;  ///< it would have gone on with further ones
  std::vector<Finding> findings;
  BackfillCount count;
};

}  // namespace flurm::sched

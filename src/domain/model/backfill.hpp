// model/backfill.hpp — the settings of the backfill scheduler. They are not part of the replicated state.
#pragma once
#include <cstdint>

#include "base/types.hpp"

namespace flurm::model {

/// The upper bound of bf_max_job_test. No job starts while the scheduler is planning.
inline constexpr std::uint32_t kBackfillPlansMax = 10'000;

/// From SchedulerParameters in slurm.conf.
struct BackfillOptions {
  bool bf_allow_magnetic_slot = false, bf_licenses = false;
  std::uint32_t bf_max_job_array_resv = 20;
  std::uint32_t bf_min_age_reserve = 0, bf_min_prio_reserve = 0;
  /// For these, 0 means no limit.
  std::uint32_t bf_job_part_count_reserve = 0;
  std::uint32_t bf_max_job_assoc = 0, bf_max_job_part = 0, bf_max_job_user = 0, bf_max_job_user_part = 0;
};

/// Which priority orders a heterogeneous job: that of its first component, or one derived from all (bf_hetjob_prio).
enum class HetPriority : std::uint8_t { first, min, avg, max };

/// From flurm.conf.
struct BackfillPolicy {
  bool shortest_first = false;
  /// With shortest_first: the wait after which resources are reserved for a small job. Wide jobs need less.
  std::uint32_t guard_s = 48 * 3600;
  /// The wait after which resources are reserved even if jobs without a time limit hold them.
  std::uint32_t starvation_s = kInfinite32;
  bool avoids_failed_nodes = true;  ///< BadNodes is not in mode off
  /// Plans with predicted run times instead of time limits. Implies shortest_first.
  bool uses_predictions = false;
  bool packs_shards = false;
  bool operator==(const BackfillPolicy&) const = default;
};

}  // namespace flurm::model

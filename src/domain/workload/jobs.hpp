// workload/jobs.hpp — reads jobs in any supported format, and selects a period.
#pragma once
#include "base/result.hpp"
#include "base/time_zone.hpp"
#include "workload/workload.hpp"

namespace flurm::workload {

struct Selection {
  std::string cluster;
  TimeS since;  ///< jobs submitted earlier start as recorded, and are not measured
  TimeS until;  ///< jobs submitted from then on are skipped; 0: none
};

/// Errors: einval, also if there is no job to measure or most jobs are malformed.
Result<Workload> read_jobs(std::string_view text, const Selection& selection, TimeZone zone);

}  // namespace flurm::workload

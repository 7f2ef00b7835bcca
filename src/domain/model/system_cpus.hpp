// model/system_cpus.hpp — the CPUs of a node that are kept from jobs: CoreSpecCount and CpuSpecList.
#pragma once
#include "base/bitmap.hpp"
#include "model/node.hpp"

namespace flurm::model {

/// By logical number; always whole cores, and never all of them where only their number is configured. Which ones is
/// compared with Slurm in tests/e2e/scheduling/test_kept_back.py. `first`: SchedulerParameters=spec_cores_first.
Bitmap system_cpus(const NodeConfig& config, bool first = false);
/// How many are left for jobs.
std::uint16_t cpus_for_jobs(const NodeConfig& config);

}  // namespace flurm::model

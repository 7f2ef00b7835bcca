// workload/swf.hpp — jobs in the Standard Workload Format of the Parallel Workloads Archive.
#pragma once
#include "base/result.hpp"
#include "workload/workload.hpp"

namespace flurm::workload {

/// Whether one of the first lines that are not comments has the format's 18 numbers.
bool is_swf(std::string_view text);

/// Returns the jobs in the order of the file. Errors: einval, if there are more than kJobsMax.
Result<Workload> read_swf(std::string_view text);

}  // namespace flurm::workload

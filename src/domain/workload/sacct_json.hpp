// workload/sacct_json.hpp — the output of `sacct --json`, as the rows that `sacct -P` would print.
#pragma once
#include <functional>

#include "workload/table.hpp"

namespace flurm::workload {

bool is_json(std::string_view text);

/// Folded.
const Row& sacct_json_columns();

/// Calls `visit` for each job, and keeps only one in memory. A missing value is an empty field.
/// Errors: einval, or the first of `visit`.
Result<void> for_each_json_job(std::string_view text, const std::function<Result<void>(const Row&)>& visit);

}  // namespace flurm::workload

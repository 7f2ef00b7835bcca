// workload/sacct_row.hpp — one row of sacct's output as a job.
#pragma once
#include <initializer_list>

#include "workload/table.hpp"
#include "workload/workload.hpp"

namespace flurm::workload {

struct SacctRow {
  Job job;
  std::string cluster;
  std::string_view skip_reason;  ///< empty: the job can be replayed
  bool is_unfinished = false, was_interrupted = false;
  bool operator==(const SacctRow&) const = default;
};

/// `row` has one field for each of the folded `columns`. Errors: einval.
Result<SacctRow> parse_sacct_row(const Row& columns, const Row& row, TimeZone zone);

}  // namespace flurm::workload

// http_api/job_records.hpp — all records of a job or an array that a user names, from the queue or from accounting.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http_api/accounting_reader.hpp"
#include "http_api/user_names.hpp"

namespace flurm::api {

struct JobName {
  JobId id;
  model::TaskSet tasks;  ///< empty: all
  std::optional<std::uint32_t> component;
  std::string text;
};
/// "12", "12_3", "12_[1-5,9]", "12_*" or "12+1". Errors: einval.
Result<JobName> parse_job_name(const State& state, std::string_view text);

/// The ID of the job, or of its array or heterogeneous job.
inline JobId whole_id(const model::Job& job) {
  return job.array ? job.array->array_job : job.het ? job.het->leader() : job.id;
}

/// A record can stand for several tasks, and then has only those that were named.
using JobRecords = std::vector<std::shared_ptr<const model::Job>>;

/// Those that the queue has, with all components of a heterogeneous job. Any thread.
JobRecords queued_records(const State& state, const Viewer& viewer, const JobName& name);
/// The same with the array's purged tasks, unless PrivateData hides past jobs. Any thread.
JobRecords records_with_purged(const State& state, const Viewer& viewer, const JobName& name);
/// The last run of each, as far as the viewer may see it. An array that `flurm rerun` has submitted also has the other
/// tasks of the arrays that it replaces; they come last, and have the ID 0. Blocks. Errors: the reader's; disabled, if
/// accounting lacks such an array.
Result<JobRecords> accounted_records(AccountingReader& reader, UserNames& names, const State& state,
                                     const JobName& name);

/// The newest job that `flurm rerun` has submitted in place of the purged `job` or its array; 0: none. Blocks, and
/// takes one look at each job in the queue. Errors: the reader's.
Result<JobId> newest_replacement(AccountingReader& reader, const State& state, const Viewer& viewer,
                                 const model::Job& job);
/// "job 12 was submitted again as job 20; use 'flurm wait 20_3'", for the name 12_3 and the command "wait".
std::string replacement_text(const JobName& name, JobId replacement, std::string_view command);

JobRecords named_records(const JobRecords& records, const JobName& name);

/// Each task counts.
std::uint64_t count_jobs(const JobRecords& records);
/// "2 oom, 1 error", of records that have ended. Successes are "completed".
std::string causes_text(const JobRecords& records);

}  // namespace flurm::api

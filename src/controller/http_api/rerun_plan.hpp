// http_api/rerun_plan.hpp — which jobs a rerun selects, and which cancelled jobs wait for them again. Any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "http_api/job_records.hpp"
#include "recovery/rerun.hpp"

namespace flurm::api {

/// A rerun is one entry of the log, during which the controllers serve nobody.
inline constexpr std::size_t kRerunRecordsMax = 10'000;

/// Empty if jobs of its kind can be rerun.
std::string why_not_rerunnable(const State& state, const model::Job& job);

/// The highest MaxTime of the job's partitions, in minutes; kInfinite32 if there is none, or if its QOS overrides it.
std::uint32_t longest_max_time(const State& state, const model::Job& job);
/// Whether a new job could not start with its time limit, which an operator may have raised.
bool exceeds_max_time(const State& state, const model::Job& job);

struct RerunSelection {
  JobRecords chosen;
  JobRecords left;  ///< they have not succeeded either
};
/// Of all the records of `name`. Errors: disabled, with why none is selected; access_denied.
Result<RerunSelection> select_for_rerun(const State& state, const Viewer& viewer, const JobName& name,
                                        const JobRecords& records, const recovery::RerunOptions& options);

/// Records with the same request and growth, which are checked once.
struct RerunGroup {
  JobRecords records;
  recovery::Growth growth;
};
/// Errors: einval, disabled.
Result<std::vector<RerunGroup>> rerun_groups(const JobRecords& chosen, const recovery::RerunOptions& options);

/// The jobs that were cancelled because the chosen job or one of them has failed, as far as the viewer may manage them.
/// Each comes after those that it depends on. Takes one look at each job. Errors: disabled, if they cannot be queued
/// again.
Result<std::vector<JobId>> cancelled_dependents(const State& state, const Viewer& viewer, const JobRecords& chosen);

/// "job 12 (oom)", or "3 tasks of job array 12 (1 error, 2 oom)".
std::string selection_text(const JobRecords& chosen);
/// Further lines of a rerun's report: the tasks that are left out, and the jobs of the reply that wait again.
std::string rerun_remarks(const State& state, const Viewer& viewer, const RerunSelection& selection,
                          const state::Reply& reply);

}  // namespace flurm::api

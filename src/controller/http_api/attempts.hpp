// http_api/attempts.hpp — the record of attempts, for a job and for a node. Any thread.
#pragma once
#include "http_api/records.hpp"

namespace flurm::api {

/// The evidence of a stall names files.
std::string visible_evidence(const Viewer& viewer, const std::string& evidence);

/// The ID of a preempting job, unless it is 0 or the viewer may not see that job.
std::optional<std::uint32_t> visible_preemptor(const State& state, const Viewer& viewer, JobId preemptor);
/// Whether the job was preempted by one that has left the queue, which the PrivateData of accounting may hide.
bool has_past_preemptor(const State& state, const model::Job& job);
/// Of the job's present or last run; 0 if that is not preempted, or the other job is not known.
JobId preemptor_of(const State& state, const model::Job& job);

/// The runs of a job before its last one.
struct EarlierRuns {
  std::uint64_t run_s = 0;  ///< their sum, without suspensions
  bool lacked_memory = false;
  bool are_all_known = true;
};
EarlierRuns earlier_runs(const State& state, const model::Job& job);

/// Adds `attempts`, `retry` and `idle_gpus` to the explanation of a job. The text has them only if there is more to say
/// than that the job ran once without GPUs.
void add_attempts(Report& report, const State& state, const Viewer& viewer, const model::Job& job, TimeS now);

/// If the job, which may be one of accounting, has ended with this outcome.
std::optional<std::string> evidence_of_end(const State& state, const model::Job& job, model::Outcome outcome);

/// Also of a job that has been purged. Errors: einval, invalid_job_id.
Result<Report> attempts_of_job(const State& state, const Viewer& viewer, std::string_view label);

/// The latest ones that the viewer may see, and the counts of all unless the node's events are private.
/// Errors: invalid_node_name.
Result<Report> attempts_on_node(const State& state, const Viewer& viewer, std::string_view name);

}  // namespace flurm::api

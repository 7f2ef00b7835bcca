// http_api/job_end.cpp — see job_end.hpp.
#include "http_api/job_end.hpp"

#include "http_api/attempts.hpp"
#include "http_api/node_health.hpp"
#include "recovery/gpus_of_run.hpp"

namespace flurm::api {

std::optional<Failure> cause_of_end(const State& state, const Viewer& viewer, const model::Job& job,
                                    std::string_view canceller) {
  std::optional<Failure> failure = failure_of(job, viewer.may(Action::view_job_paths), canceller);
  if (const auto stall = evidence_of_end(state, job, model::Outcome::stall))
    failure = {"stall", "The job stalled. " + visible_evidence(viewer, *stall)};
  else if (const auto idle = evidence_of_end(state, job, model::Outcome::idle_gpus))
    failure = {"idle_gpus", "The site cancels jobs that leave their GPUs idle. " + *idle};
  if (!failure || !job.allocation) return failure;
  const std::string_view kind = failure->kind;
  if (kind == "preempted")
    failure->text = fmt::format("The job was preempted by {}.", preemptor_text(state, viewer, job));
  if (kind != "exit_code" && kind != "signal" && kind != "output_file" && kind != "stall") return failure;
  const std::string verdict = verdict_on_nodes(state, viewer, job.allocation->nodes, job.start_time, job.end_time,
                                               recovery::gpus_of_run(*job.allocation, state.nodes));
  if (!verdict.empty()) failure->text += " " + verdict;
  return failure;
}

std::string preemptor_text(const State& state, const Viewer& viewer, const model::Job& job) {
  const auto id = visible_preemptor(state, viewer, preemptor_of(state, job));
  return id ? fmt::format("job {}", *id) : "another job";
}

}  // namespace flurm::api

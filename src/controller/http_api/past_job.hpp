// http_api/past_job.hpp — a job of the accounting database, in the form that the API describes and explains. Blocks.
#pragma once
#include "http_api/accounting_reader.hpp"
#include "http_api/user_names.hpp"

namespace flurm::api {

/// Null if the record has none.
const wire::StepRec* batch_step_of(const wire::JobRec& record);

/// The record has totals only, so they are spread evenly over the nodes.
model::Job job_of_record(const State& state, UserNames& names, const wire::JobRec& record);

/// Selects a job, or all tasks or components that belong to its ID.
wire::JobCond records_of(std::uint32_t job_id, std::uint32_t flags);

struct PastJob {
  wire::JobRec record;
  model::Job job;
};
/// The last run of the request's job, with its steps. Errors: einval, invalid_job_id, and the reader's.
Result<PastJob> find_past_job(AccountingAccess& access, UserNames& names, const Asked& asked, std::uint32_t flags = 0);

/// With at most the first 1000 steps.
Json past_job_json(const State& state, const Viewer& viewer, const PastJob& past);

}  // namespace flurm::api

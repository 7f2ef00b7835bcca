// http_api/past_job.hpp — a job of the accounting database, in the form that the API describes and explains. Blocks.
#pragma once
#include "http_api/accounting_reader.hpp"

namespace flurm::api {

/// The record has totals only, so they are spread evenly over the nodes.
model::Job job_of_record(const State& state, auth::Users& users, const wire::JobRec& record);

/// Selects a job, or all tasks or components that belong to its ID.
wire::JobCond records_of(std::uint32_t job_id, std::uint32_t flags);

/// The last run of the job with this label, with its steps. Errors: einval, invalid_job_id, and the reader's.
Result<wire::JobRec> find_record(AccountingReader& reader, std::string_view label);

/// At most the first 1000.
Json recorded_steps(const wire::JobRec& record);

}  // namespace flurm::api

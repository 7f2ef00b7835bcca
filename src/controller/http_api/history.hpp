// http_api/history.hpp — pages of past jobs, by their end, newest first.
//
// Slurm's protocol cannot limit a response to a number of jobs. So the search walks back through time in periods that
// grow while they hold few jobs, and stops when the page is full or its time is up. flurmdbd filters by name in its
// database; slurmdbd cannot, and returns every job of a period.
#pragma once
#include "http_api/accounting_reader.hpp"

namespace flurm::api {

/// Selects the jobs that have ended, without steps, by the parameters `user`, `account`, `partition` and `state`.
/// Blocks. Errors: einval, communications_connection.
Result<wire::JobCond> ended_jobs_of(auth::Users& users, const Asked& asked);

/// Blocks. Errors: einval, and the reader's.
Result<Report> job_history(AccountingReader& reader, auth::Users& users, const Asked& asked);

}  // namespace flurm::api

// http_api/efficiency_report.hpp — `flurm report efficiency`: what the runs that ended in a period requested and used.
#pragma once
#include "http_api/accounting_reader.hpp"

namespace flurm::api {

/// It reads back from the end of the period, and says so if it reaches its bounds before the beginning. Blocks.
/// Errors: einval, and the reader's.
Result<Report> efficiency_report(AccountingReader& reader, auth::Users& users, const Asked& asked);

}  // namespace flurm::api

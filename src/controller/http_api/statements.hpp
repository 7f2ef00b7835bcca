// http_api/statements.hpp — what changed the budgets in one month, and who was charged. Not for the loop's thread.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The parameters are `month` (by default the present one), `account` (by default each that has a visible budget), and
/// `format`, which can also be csv.
http::Response statements(const Asked& asked, TimeS now);

}  // namespace flurm::api

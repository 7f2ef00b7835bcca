// http_api/budget_requests.hpp — an operator changes budgets.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The last part of the path is the action: grant, change, revoke, set, remove, or apply for the lines of a file.
io::Task<http::Response> change_budgets(ctld::Controller& controller, const Asked& asked);

}  // namespace flurm::api

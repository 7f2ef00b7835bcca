// http_api/balance.hpp — `flurm balance` and `flurm budget list`. Their cost grows with the cluster: not for the loop.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The budgets that cover the parameter `account`, or else the viewer's accounts, and their quotas and loans. Operators
/// and readers without a credential get all that they may see. Errors: einval.
Result<Report> balance_report(const Asked& asked, TimeS now);

/// The terms of the budgets that the viewer may see, or of those of `account`. With format=file, as the lines of an
/// accounts file.
http::Response budget_list(const Asked& asked, TimeS now);

}  // namespace flurm::api

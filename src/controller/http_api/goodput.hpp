// http_api/goodput.hpp — `flurm report goodput`. Any thread.
#pragma once
#include "http_api/asked.hpp"
#include "http_api/user_names.hpp"

namespace flurm::api {

/// The query has `days` and `until`. Errors: einval, access_denied.
Result<Report> goodput_report(const Asked& asked, UserNames& names, TimeS now);

}  // namespace flurm::api

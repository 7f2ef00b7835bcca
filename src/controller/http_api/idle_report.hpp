// http_api/idle_report.hpp — `flurm report idle`. Any thread.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The query has a period, which is rounded outwards to whole hours. Errors: einval, access_denied.
Result<Report> idle_report(const Asked& asked, TimeS now);

}  // namespace flurm::api

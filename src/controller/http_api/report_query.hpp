// http_api/report_query.hpp — the parameters that reports on the past have in common.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// `allowed`: "a, b, c". Errors: einval, for any other parameter or an overlong value.
Result<void> check_parameters(const Asked& asked, std::string_view allowed);

struct ReportPeriod {
  TimeS since, until;
};
/// From `until` and either `since` or `days`; times are Unix seconds. It ends at `now` at the latest, and lasts at most
/// a year. Errors: einval.
Result<ReportPeriod> report_period(const Asked& asked, TimeS now, std::uint64_t usual_days);

}  // namespace flurm::api

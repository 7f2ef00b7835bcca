// http_api/report_query.cpp — see report_query.hpp.
#include "http_api/report_query.hpp"

#include <algorithm>

#include "conf/lines.hpp"

namespace flurm::api {

Result<void> check_parameters(const Asked& asked, std::string_view allowed) {
  constexpr std::size_t kBytesMax = 255;
  for (const auto& [key, value] : asked.request.query) {
    if (std::ranges::count(conf::split_list(allowed, ", "), key) == 0)
      return fail(Errc::einval, "unknown parameter '{}'; allowed: {}", key, allowed);
    if (value.size() > kBytesMax || value.contains('\0'))
      return fail(Errc::einval, "invalid {}; allowed: at most {} bytes, without NUL", key, kBytesMax);
  }
  return {};
}

Result<ReportPeriod> report_period(const Asked& asked, TimeS now, std::uint64_t usual_days) {
  constexpr std::int64_t kDaysMax = 366, kDayLengthS = state::Goodput::kDayS;
  if (!asked.parameter("since").empty() && !asked.parameter("days").empty())
    return fail(Errc::einval, "give only one of since and days");
  FLURM_TRY(const std::uint64_t last, asked.number("until", kNoVal32, 1, kNoVal32));
  FLURM_TRY(const std::uint64_t days, asked.number("days", usual_days, 1, kDaysMax));
  const TimeS until = std::min(TimeS{static_cast<std::int64_t>(last)}, now);
  const std::int64_t usual = std::max<std::int64_t>(until.v - (static_cast<std::int64_t>(days) * kDayLengthS), 1);
  FLURM_TRY(const std::uint64_t first, asked.number("since", static_cast<std::uint64_t>(usual), 1, kNoVal32));
  const TimeS since{static_cast<std::int64_t>(first)};
  if (until - since > kDaysMax * kDayLengthS)
    return fail(Errc::einval, "the period is too long; allowed: at most {} days", kDaysMax);
  if (since > until)
    return fail(Errc::einval, "the period begins at {}, after its end at {}", local_time_text(since),
                local_time_text(until));
  return ReportPeriod{since, until};
}

}  // namespace flurm::api

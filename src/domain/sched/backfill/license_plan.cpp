// sched/backfill/license_plan.cpp — see license_plan.hpp.
#include "sched/backfill/license_plan.hpp"

#include <algorithm>
#include <utility>

namespace flurm::sched {

void LicensePlan::change(const model::Licenses& licenses, TimeS time, int sign) {
  for (const auto& [name, count] : licenses) changes_[name][time] += sign * static_cast<std::int64_t>(count);
}

const LicensePlan::Changes& LicensePlan::changes_of(std::string_view name) const {
  static const Changes kNoChanges;
  const auto found = changes_.find(name);
  return found == changes_.end() ? kNoChanges : found->second;
}

void LicensePlan::reserve(const model::Licenses& licenses, TimeS from, TimeS until) {
  change(licenses, from, 1);
  release(licenses, until);
}

std::uint64_t LicensePlan::reserved(std::string_view name, TimeS until) const {
  std::int64_t sum = 0, peak = 0;
  for (const auto& [time, difference] : changes_of(name)) {
    if (time >= until) break;
    sum += difference;
    peak = std::max(peak, sum);
  }
  return static_cast<std::uint64_t>(peak);
}

TimeS LicensePlan::earliest(const model::Licenses& wanted, const LicensePool& pool, TimeS from,
                            std::int64_t duration_s) const {
  for (TimeS previous = kNever; std::exchange(previous, from) != from;) {
    for (const auto& [name, count] : wanted) {
      std::int64_t spare = pool.available(name) - static_cast<std::int64_t>(count);
      for (const auto& [time, difference] : changes_of(name)) {
        if (spare < 0) from = std::max(from, time);
        if (time >= from + duration_s) break;
        spare -= difference;
      }
      if (spare < 0) return kNever;
    }
  }
  return from;
}

}  // namespace flurm::sched

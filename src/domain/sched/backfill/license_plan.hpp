// sched/backfill/license_plan.hpp — future changes in the use of licenses, for bf_licenses.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include "sched/timeline/inventory.hpp"

namespace flurm::sched {

class LicensePlan {
 public:
  /// Licenses that are in use now are returned at `time`.
  void release(const model::Licenses& licenses, TimeS time) { change(licenses, time, -1); }
  void reserve(const model::Licenses& licenses, TimeS from, TimeS until);
  /// How many of the licenses that are free now are needed by reservations before `until`.
  std::uint64_t reserved(std::string_view name, TimeS until) const;
  /// The first time at or after `from` when all of `wanted` stay free for `duration_s`; kNever if there is none.
  TimeS earliest(const model::Licenses& wanted, const LicensePool& pool, TimeS from, std::int64_t duration_s) const;

 private:
  using Changes = std::map<TimeS, std::int64_t>;
  void change(const model::Licenses& licenses, TimeS time, int sign);
  const Changes& changes_of(std::string_view name) const;

  std::map<std::string, Changes, std::less<>> changes_;
};

}  // namespace flurm::sched

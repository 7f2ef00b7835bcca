// sched/pass_licenses.cpp — the licenses of jobs in a pass, now and, with bf_licenses, in the future.
#include <algorithm>
#include "sched/pass.hpp"

namespace flurm::sched {

std::optional<std::string_view> Pass::choose_licenses(const QueueEntry& entry, const LicensePool& pool) const {
  if (entry.shape->licenses.empty()) return "";
  const Claim claim = claim_of(entry, *entry.shape);
  const TimeS until = now_ + duration_s(job_of(entry).time_limit, &partition_of(entry));
  const auto reserved = [&](std::string_view name) {
    return license_plan_.reserved(name, until) +
           (reservations_.empty() ? 0 : reservations_.licenses_kept(claim, name, now_, until));
  };
  const auto alternatives = model::license_alternatives(job_of(entry).request->licenses);
  if (alternatives.empty() && pool.has(entry.shape->licenses, reserved)) return "";
  for (const std::string_view each : alternatives)
    if (pool.has(model::licenses_of(each), reserved)) return each;
  return std::nullopt;
}

model::Licenses Pass::take_licenses(const QueueEntry& entry, LicensePool& pool) const {
  const std::string_view choice = choose_licenses(entry, pool).value_or("");
  model::Licenses taken = choice.empty() ? entry.shape->licenses : model::licenses_of(choice);
  pool.take(taken);
  return taken;
}

void Pass::wait_for_licenses(const QueueEntry& entry) {
  answer(entry.job, model::JobReason::licenses);
  if (!plans_licenses(entry) || blocks_nothing(entry)) return;
  held_back_.add(entry);
  defer_to_backfill(entry.partition);
}

std::pair<TimeS, model::Licenses> Pass::earliest_licenses(const QueueEntry& entry, TimeS from,
                                                          std::int64_t duration_s) const {
  std::pair<TimeS, model::Licenses> best{kNever, {}};
  const auto test = [&](const model::Licenses& wanted) {
    if (const TimeS time = license_plan_.earliest(wanted, licenses_, from, duration_s); time < best.first)
      best = {time, wanted};
  };
  const auto alternatives = model::license_alternatives(job_of(entry).request->licenses);
  if (alternatives.empty()) test(entry.shape->licenses);
  for (const std::string_view each : alternatives) test(model::licenses_of(each));
  return best;
}

void Pass::plan_license_releases() {
  view_.active.for_each([&](std::uint64_t, const auto& job) {
    if (!job->state.completing() && !job->licenses().empty())
      license_plan_.release(model::licenses_of(job->licenses()), std::max(inventory_.held_until(job->id), now_ + 1));
    return true;
  });
}

}  // namespace flurm::sched

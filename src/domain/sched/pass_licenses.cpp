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

bool Pass::reclaim_licenses(const QueueEntry& entry, std::uint32_t task) {
  const model::Job& job = job_of(entry);
  if (!preemption_ || !view_.settings.preempt.reclaims_licenses || !preemption_->may_help(entry, job)) return false;
  if (careful_[entry.partition] && entry.reservation == kNoReservation) return false;
  if (!model::license_alternatives(job.request->licenses).empty()) return false;
  const Shape& shape = requested_shape(entry);  // no job is ended to spare it a paused node
  const ReservationAccess access = access_for(entry, shape);
  constexpr std::int64_t kForLicenses = -1;  // in the place of a planned time
  const WayKey key{&shape, access.key, job.request->user_id, job.qos, kForLicenses};
  if (no_way_.contains(key)) return false;
  const TimeS until = now_ + duration_s(job.time_limit, &partition_of(entry));
  model::Licenses missing;
  for (const auto& [name, count] : shape.licenses) {
    const std::uint64_t kept = reservations_.licenses_kept(claim_of(entry, shape), name, now_, until);
    const std::int64_t lack = static_cast<std::int64_t>(count + kept) - licenses_.available(name);
    if (lack > 0) missing[name] = static_cast<std::uint64_t>(lack);
  }
  if (missing.empty()) return false;
  auto way = preemption_->reclaim(entry, job, std::move(missing), [&](const Usage& usage, Holding& holding) {
    return fits_beside(entry, shape, access, usage, available_, holding);
  });
  if (!way) no_way_.insert(key);
  if (!way || over_limit(entry, way->holding) != model::JobReason::none) return false;
  make_way(entry, task, std::move(*way));
  answer(entry.job, model::JobReason::licenses);
  return true;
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
  const Claim claim = claim_of(entry, *entry.shape);
  // Licenses of advance reservations are wanted too, for as long as the job would meet them.
  const auto test = [&](const model::Licenses& wanted) {
    constexpr int kRoundsMax = 100;
    TimeS time = from;
    for (int round = 0; round < kRoundsMax && time < best.first; ++round) {
      model::Licenses with_kept = wanted;
      for (auto& [name, count] : with_kept) count += reservations_.licenses_kept(claim, name, time, time + duration_s);
      const TimeS free = license_plan_.earliest(with_kept, licenses_, time, duration_s);
      if (free == time) best = {time, wanted};
      time = with_kept == wanted ? free : std::min(free, reservations_.next_end(time));
    }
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

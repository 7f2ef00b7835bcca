// sched/pass/preemption_search.cpp — see preemption_search.hpp.
#include "sched/pass/preemption_search.hpp"

#include <algorithm>

namespace flurm::sched {

std::optional<Preemption::Way> PreemptionSearch::find_on(const QueueEntry& entry, const Bitmap& nodes,
                                                         std::int64_t planned_s) {
  if (!preemption_) return std::nullopt;
  const model::Job& job = in_.job_of(entry);
  const Shape& shape = shapes_.of(entry);
  const ReservationAccess access = capacity_.access_for(entry, shape);
  const Key key{&shape, access.key, job.request->user_id, job.qos, planned_s};
  if (failed_.contains(key)) return std::nullopt;
  auto way = preemption_->find(entry, job, capacity_.fit_test(entry, shape, access, nodes));
  if (!way) failed_.insert(key);
  if (const std::pair kind(key, in_.queued(entry).claim_kind); way && !beyond_limits_.contains(kind))
    if (!obey_limits(entry, access, nodes, *way)) beyond_limits_.insert(kind);
  if (auto waiting = way ? wait_out_pause(entry, nodes, *way) : std::nullopt) return waiting;
  return way;
}

std::optional<Preemption::Way> PreemptionSearch::find_after(const QueueEntry& entry, const Bitmap& nodes,
                                                            const std::vector<JobId>& ending) {
  const Shape& shape = shapes_.of(entry);
  const ReservationAccess access = capacity_.access_for(entry, shape);
  return preemption_->find_after(entry, in_.job_of(entry), ending, capacity_.fit_test(entry, shape, access, nodes));
}

bool PreemptionSearch::obey_limits(const QueueEntry& entry, const ReservationAccess& access, const Bitmap& nodes,
                                   Way& way) {
  const model::Job& job = in_.job_of(entry);
  const Shape& shape = shapes_.of(entry);
  std::optional<Way> last;
  const FitsOn fits_on = [&](const Bitmap& some, Holding& trial) {
    const Bitmap both = nodes & some;
    last = preemption_->find(entry, job, capacity_.fit_test(entry, shape, access, both));
    if (last) trial = last->holding;
    return last.has_value();
  };
  if (!capacity_.limit_fit().obey(job, shape, fits_on, way.holding)) return false;
  if (last) way = std::move(*last);
  return true;
}

/// The job keeps its place on the paused nodes, so that the next one preempts as it would without any pause.
std::optional<Preemption::Way> PreemptionSearch::wait_out_pause(const QueueEntry& entry, const Bitmap& nodes,
                                                                const Way& way) {
  const Shape& shape = shapes_.requested(entry);
  if (&shape == &shapes_.of(entry) || (way.jobs.empty() && !way.at_once)) return std::nullopt;
  const ReservationAccess access = capacity_.access_for(entry, shape);
  const auto fits = capacity_.fit_test(entry, shape, access, nodes);
  Way waiting{.free_at = shapes_.avoidance().of(in_.job_of(entry)).until};
  if (fits(capacity_.usage(), waiting.holding)) return waiting;
  auto other = preemption_->find(entry, in_.job_of(entry), fits);
  const bool needs_fewer =
      other && (other->at_once ? !way.at_once : other->jobs.empty() || other->jobs.size() < way.jobs.size());
  if (!needs_fewer) return std::nullopt;
  waiting.holding = std::move(other->holding);
  waiting.free_at = std::max(waiting.free_at, other->free_at);
  return waiting;
}

std::optional<Preemption::Way> PreemptionSearch::find_for_licenses(const QueueEntry& entry,
                                                                   const LicenseUse& licenses) {
  const model::Job& job = in_.job_of(entry);
  if (!preemption_ || !in_.view.settings.preempt.reclaims_licenses || !preemption_->may_help(entry, job) ||
      !model::license_alternatives(job.request->licenses).empty())
    return std::nullopt;
  const Shape& shape = shapes_.requested(entry);  // No job is ended to spare it a paused node.
  const ReservationAccess access = capacity_.access_for(entry, shape);
  constexpr std::int64_t kForLicenses = -1;  // It takes the place of a planned time.
  const Key key{&shape, access.key, job.request->user_id, job.qos, kForLicenses};
  model::Licenses missing = failed_.contains(key) ? model::Licenses() : licenses.missing(entry, shape);
  if (missing.empty()) return std::nullopt;
  auto way = preemption_->reclaim(entry, job, std::move(missing),
                                  capacity_.fit_test(entry, shape, access, capacity_.available()));
  if (!way) failed_.insert(key);
  return way;
}

}  // namespace flurm::sched

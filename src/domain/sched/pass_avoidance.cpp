// sched/pass_avoidance.cpp — a job prefers other nodes to those that have failed it or its user, and for a while after
// each failure it rather waits.
#include <algorithm>

#include "base/hostlist.hpp"
#include "sched/pass.hpp"

namespace flurm::sched {

Pass::Avoidance Pass::avoidance_of(const model::Job& job) const {
  Avoidance found;
  const auto add = [&](NodeIndex node, TimeS until) {
    found.avoided.push_back(node);
    if (until <= now_ || job.het) return;  // the components may need the node only together
    found.paused.push_back(node);
    found.until = found.until ? std::min(found.until, until) : until;
  };
  if (const TimeS until = model::retry_paused_until(job))
    for (const std::string& name : expand_hosts(job.recovery->avoided_nodes).value_or(std::vector<std::string>()))
      if (const NodeIndex node = cluster_.index_of(name); node != kNoNode) add(node, until);
  const std::uint32_t uid = job.request->user_id;
  const model::UserFailures* user = limits_.policy.avoids_failed_nodes ? view_.user_failures.find(uid) : nullptr;
  if (!user) return found;
  for (const model::UserFailures::Streak& streak : user->streaks) {
    const NodeIndex node = streak.avoids_at(now_) ? cluster_.index_of(streak.node) : kNoNode;
    if (node == kNoNode) continue;
    const TimeS until = streak.paused_until(job.submit_time, model::array_id_of(job));
    add(node, until > now_ ? until : end_of_trial(uid, node, streak.last));
  }
  return found;
}

TimeS Pass::end_of_trial(std::uint32_t user, NodeIndex node, TimeS failed_at) const {
  TimeS first = trials_.contains({user, node}) ? now_ : kNever;
  inventory_.for_each_on(node, [&](JobId id, const Holding& holding, const Share&) {
    if (holding.user != user) return;
    if (const TimeS start = view_.active.find(id.v)->start_time; start > failed_at) first = std::min(first, start);
  });
  return first == kNever ? TimeS{} : first + model::kTrialRunS;
}

void Pass::begin_trials(const model::Job& job, const Holding& holding) {
  for (const NodeIndex node : avoidance_of(job).avoided)
    if (std::ranges::count(holding.shares, node, &Share::node) != 0) trials_.emplace(job.request->user_id, node);
}

const Shape* Pass::without_nodes(const Shape& shape, ReservationIndex reservation, std::vector<NodeIndex> nodes) {
  std::erase_if(nodes, [&](NodeIndex node) {
    return !shape.nodes.test(node) || (shape.required.size() != 0 && shape.required.test(node));
  });
  if (nodes.empty()) return &shape;
  const auto [known, is_new] = avoiding_.try_emplace({&shape, reservation, nodes}, nullptr);
  if (!is_new) return known->second;
  Bitmap others = shape.nodes;
  for (const NodeIndex node : nodes) others.clear(node);
  const Shape& narrowed = layered_shapes_.emplace_back(shape_within(shape, others));
  others &= inventory_.usable();
  if (reservation != kNoReservation && reservations_.config(reservation).binds())
    others &= reservations_.nodes(reservation);
  if (placer_.possible(narrowed, others)) known->second = &narrowed;
  return known->second;
}

const Shape& Pass::without_paused_nodes(const Shape& shape, ReservationIndex reservation, const model::Job& job) {
  const Shape* narrowed = without_nodes(shape, reservation, avoidance_of(job).paused);
  return narrowed ? *narrowed : shape;
}

std::vector<Pass::FirstChoice> Pass::first_choices(const QueueEntry& entry) {
  std::vector<FirstChoice> choices;
  const std::vector<NodeIndex> avoided = avoidance_of(job_of(entry)).avoided;
  if (const Shape* preferred = layered_shape(entry).preferred.get())
    if (const Shape* shape = without_nodes(*preferred, entry.reservation, avoided)) choices.push_back({shape, true});
  if (avoided.empty()) return choices;
  const Shape* shape = without_nodes(requested_shape(entry), entry.reservation, avoided);
  if (shape && shape != &shape_of(entry)) choices.push_back({shape, false});
  return choices;
}

/// The job keeps its place on the paused nodes, so that the next one preempts as it would without any pause.
std::optional<Preemption::Way> Pass::wait_out_pause(const QueueEntry& entry, const Bitmap& available,
                                                    const Preemption::Way& way) {
  const Shape& shape = requested_shape(entry);
  if (&shape == &shape_of(entry) || (way.jobs.empty() && !way.at_once)) return std::nullopt;
  const ReservationAccess access = access_for(entry, shape);
  const auto fits = [&](const Usage& usage, Holding& holding) {
    return fits_beside(entry, shape, access, usage, available, holding);
  };
  Preemption::Way waiting{.free_at = avoidance_of(job_of(entry)).until};
  if (fits(usage_, waiting.holding)) return waiting;
  auto other = preemption_->find(entry, job_of(entry), fits);
  const bool needs_fewer =
      other && (other->at_once ? !way.at_once : other->jobs.empty() || other->jobs.size() < way.jobs.size());
  if (!needs_fewer) return std::nullopt;
  waiting.holding = std::move(other->holding);
  waiting.free_at = std::max(waiting.free_at, other->free_at);
  return waiting;
}

std::optional<Forecast> Pass::forecast_after_pause(const QueueEntry& entry, Backfill& slots, TimeS planned) {
  if (!limits_.report_starts) return std::nullopt;
  const TimeS until = avoidance_of(job_of(entry)).until;
  if (!until || until >= planned) return std::nullopt;
  const auto slot = find_slot(entry, claim_of(entry, requested_shape(entry)), slots, {planned_s(entry), false, until});
  if (!slot || slot->start >= planned) return std::nullopt;
  Forecast forecast = forecast_of(entry, slot->start, slot->resources());
  forecast.is_reserved = false;
  return forecast;
}

}  // namespace flurm::sched

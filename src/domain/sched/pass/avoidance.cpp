// sched/pass/avoidance.cpp — see avoidance.hpp.
#include "sched/pass/avoidance.hpp"

#include <algorithm>

#include "base/hostlist.hpp"

namespace flurm::sched {
namespace {

bool is_whole_node(NodeGpu unit) { return unit.gpu == model::kWholeNode; }

bool has_unit(const Share& share, NodeGpu unit) {
  return share.node == unit.node && model::has_unit(share.gres, unit.gpu);
}

bool is_named(const Shape& shape, NodeIndex node) { return shape.required.size() != 0 && shape.required.test(node); }

}  // namespace

AvoidedUnits Avoidance::of(const model::Job& job) const {
  AvoidedUnits found;
  const auto add = [&](NodeGpu unit, TimeS until) {
    found.avoided.push_back(unit);
    if (until <= in_.now || job.het) return;  // The components may need the node only together.
    found.paused.push_back(unit);
    found.until = found.until ? std::min(found.until, until) : until;
  };
  if (const TimeS until = model::retry_paused_until(job))
    for (const std::string& name : expand_hosts(job.recovery->avoided_nodes).value_or(std::vector<std::string>()))
      if (const NodeIndex node = in_.cluster.index_of(name); node != kNoNode) add({node, model::kWholeNode}, until);
  const std::uint32_t uid = job.request->user_id;
  const model::UserFailures* user = in_.limits.policy.avoids_failed_nodes ? in_.view.user_failures.find(uid) : nullptr;
  if (!user) return found;
  // A retry that has no other node to go to should at least get another GPU.
  const bool lacks_other_node = job.recovery && job.recovery->retries != 0 && job.recovery->avoided_nodes.empty();
  for (const auto* streaks : {&user->streaks, &user->gpu_streaks})
    for (const model::UserFailures::Streak& streak : *streaks) {
      const bool may_have_failed_it =
          lacks_other_node && streak.gpu != model::kWholeNode && streak.last >= job.submit_time;
      const NodeIndex node =
          streak.avoids_at(in_.now) || may_have_failed_it ? in_.cluster.index_of(streak.node) : kNoNode;
      if (node == kNoNode) continue;
      const NodeGpu unit{node, streak.gpu};
      const TimeS until = streak.paused_until(job.submit_time, model::array_id_of(job));
      add(unit, until > in_.now ? until : end_of_trial(uid, unit, streak.last));
    }
  return found;
}

TimeS Avoidance::end_of_trial(std::uint32_t user, NodeGpu unit, TimeS failed_at) const {
  TimeS first = trials_.contains({user, unit}) ? in_.now : kNever;
  in_.inventory.for_each_on(unit.node, [&](JobId id, const Holding& holding, const Share& share) {
    if (holding.user != user || !has_unit(share, unit)) return;
    if (const TimeS start = in_.view.active.find(id.v)->start_time; start > failed_at) first = std::min(first, start);
  });
  return first == kNever ? TimeS{} : first + model::kTrialRunS;
}

void Avoidance::begin_trials(const model::Job& job, const Holding& holding) {
  for (const NodeGpu unit : of(job).avoided)
    if (std::ranges::any_of(holding.shares, [&](const Share& share) { return has_unit(share, unit); }))
      trials_.emplace(job.request->user_id, unit);
}

const Shape* Avoidance::without(const Shape& shape, ReservationIndex reservation, Units units) {
  for (NodeGpu& unit : units)
    if (shape.demand.all_gres) unit.gpu = model::kWholeNode;  // Such a job gets each GPU of its nodes.
  std::erase_if(units, [&](NodeGpu unit) {
    return !shape.nodes.test(unit.node) ||
           (is_whole_node(unit) ? is_named(shape, unit.node) : !requests_gpus(shape.demand));
  });
  if (units.empty()) return &shape;
  if (const Shape* narrowed = without_all(shape, reservation, units)) return narrowed;
  Units nodes, gpus;
  for (const NodeGpu unit : units) (is_whole_node(unit) ? nodes : gpus).push_back(unit);
  if (nodes.empty() || gpus.empty()) return nullptr;
  const Shape* narrowed = without_all(shape, reservation, nodes);
  return narrowed ? narrowed : without_all(shape, reservation, gpus);
}

const Shape* Avoidance::without_all(const Shape& shape, ReservationIndex reservation, const Units& units) {
  const auto [known, is_new] = narrowed_.try_emplace({&shape, reservation, units}, nullptr);
  if (!is_new) return known->second;
  Bitmap others = shape.nodes;
  Units gpus;
  for (const NodeGpu unit : units) is_whole_node(unit) ? others.clear(unit.node) : gpus.push_back(unit);
  std::ranges::sort(gpus);
  Shape& narrowed = shapes_.emplace_back(shape_within(shape, others));
  narrowed.demand.avoided_gpus = std::move(gpus);
  others &= in_.inventory.usable();
  if (reservation != kNoReservation && capacity_.reservations().config(reservation).binds())
    others &= capacity_.reservations().nodes(reservation);
  if (capacity_.placer().possible_in_service(narrowed, others)) known->second = &narrowed;
  return known->second;
}

const Shape& Avoidance::without_paused(const Shape& shape, ReservationIndex reservation, const model::Job& job) {
  Units paused = of(job).paused;
  std::erase_if(paused, [&](NodeGpu unit) { return is_named(shape, unit.node); });
  const Shape* narrowed = without(shape, reservation, std::move(paused));
  return narrowed ? *narrowed : shape;
}

}  // namespace flurm::sched

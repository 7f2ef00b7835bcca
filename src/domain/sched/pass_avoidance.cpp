// sched/pass_avoidance.cpp — a job's shape is narrowed by the nodes on which its user's runs keep failing.
#include "sched/pass.hpp"

namespace flurm::sched {

/// Avoiding nodes is a preference: a job that the other nodes in service could never run keeps all.
const Shape& Pass::without_failed_nodes(const QueueEntry& entry) {
  const Shape& shape = *entry.shape;
  if (!limits_.policy.avoids_failed_nodes) return shape;
  const std::uint32_t uid = queue_.jobs()[entry.job].user;
  const model::UserFailures* user = view_.user_failures.find(uid);
  if (!user || user->streaks.empty()) return shape;
  const auto [known, is_new] = avoiding_.try_emplace({&shape, uid, entry.reservation}, &shape);
  if (!is_new) return *known->second;
  Bitmap nodes = shape.nodes;
  for (const model::UserFailures::Streak& streak : user->streaks) {
    const NodeIndex node = streak.avoids_at(now_) ? cluster_.index_of(streak.node) : kNoNode;
    if (node != kNoNode && (shape.required.size() == 0 || !shape.required.test(node))) nodes.clear(node);
  }
  if (nodes == shape.nodes) return shape;
  const Shape& narrowed = layered_shapes_.emplace_back(shape_within(shape, nodes));
  nodes &= inventory_.usable();
  if (entry.reservation != kNoReservation && reservations_.config(entry.reservation).binds())
    nodes &= reservations_.nodes(entry.reservation);
  if (placer_.possible(narrowed, nodes)) known->second = &narrowed;
  return *known->second;
}

}  // namespace flurm::sched

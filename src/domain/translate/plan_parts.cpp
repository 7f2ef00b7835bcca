// translate/plan_parts.cpp — see plan_parts.hpp.
#include "translate/plan_parts.hpp"

#include <utility>

namespace flurm::ctld {

std::vector<state::Schedule> parts_of(sched::Plan plan, const state::ClusterState& planned_on, PartLimits limits) {
  if (plan.starts.empty() && plan.waiting.empty()) return {};
  std::vector<state::Schedule> parts(1);
  const auto is_later_component = [&](JobId id) {
    const model::Job* job = planned_on.job(id);
    return job != nullptr && job->het && job->het->offset != 0;
  };
  std::size_t shares = 0;
  for (sched::Placement& placement : plan.starts) {
    if (shares >= limits.shares && !is_later_component(placement.job)) {
      parts.emplace_back();
      shares = 0;
    }
    shares += placement.shares.size();
    parts.back().starts.push_back({.job = placement.job,
                                   .task = placement.task,
                                   .partition = std::move(placement.partition),
                                   .shares = std::move(placement.shares),
                                   .whole_node = placement.whole_node,
                                   .preferred = placement.preferred,
                                   .reservation = std::move(placement.reservation),
                                   .backfilled = placement.backfilled,
                                   .time_limit = placement.time_limit,
                                   .boot_features = std::move(placement.boot_features),
                                   .license_choice = std::move(placement.license_choice),
                                   .layer_licenses = std::move(placement.layer_licenses),
                                   .qos = placement.qos});
  }
  std::size_t text_bytes = 0;
  for (sched::Waiting& waiting : plan.waiting) {
    if (text_bytes >= limits.text_bytes) {
      parts.emplace_back();
      text_bytes = 0;
    }
    text_bytes += waiting.desc.size() + waiting.sched_nodes.size();
    parts.back().waits.push_back({.job = waiting.job,
                                  .reason = waiting.reason,
                                  .desc = waiting.desc.str(),
                                  .expected_start = waiting.expected_start,
                                  .sched_nodes = waiting.sched_nodes.str()});
  }
  return parts;
}

std::size_t drop_outdated(state::Schedule& part, const state::ClusterState& planned_on,
                          const state::ClusterState& now) {
  return std::erase_if(part.starts, [&](const state::Schedule::Start& start) {
    const model::Job* was = planned_on.job(start.job);
    const model::Job* is = now.job(start.job);
    return was != nullptr && is != nullptr &&
           (is->request != was->request || is->partition != was->partition || is->time_limit != was->time_limit);
  });
}

}  // namespace flurm::ctld

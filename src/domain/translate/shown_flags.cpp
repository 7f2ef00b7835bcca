// translate/shown_flags.cpp — see shown_flags.hpp. Source: slurm 22.05 sched/backfill backfill.c _handle_planned().
#include "translate/shown_flags.hpp"

#include <set>

#include "base/hostlist.hpp"
#include "translate/reservation.hpp"

namespace flurm::ctld {

std::vector<std::uint32_t> shown_flags(const state::ClusterState& state, TimeS now) {
  std::vector<std::uint32_t> flags = reserved_flags(state, now);
  flags.resize(state.next_node_id);
  std::set<std::string_view> lists;
  state.planned.for_each([&](std::uint64_t, const auto& job) {
    if (job->priority != 0 && job->dependencies.empty()) lists.insert(job->sched_nodes);
    return true;
  });
  for (const std::string_view list : lists)
    for (const std::string& name : expand_hosts(list).value_or(std::vector<std::string>()))
      if (const model::Node* node = state.node(name); node && node->base == model::NodeBase::idle && node->usable())
        flags[node->id] |= model::node_flag::planned;
  return flags;
}

}  // namespace flurm::ctld

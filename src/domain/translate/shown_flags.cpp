// translate/shown_flags.cpp — see shown_flags.hpp. Source: slurm 22.05 sched/backfill backfill.c _handle_planned().
#include "translate/shown_flags.hpp"

#include <set>

#include "base/hostlist.hpp"
#include "model/system_cpus.hpp"
#include "translate/reservation.hpp"

namespace flurm::ctld {
namespace {

bool has_free_cpus(const model::Node& node) {
  if (node.base != model::NodeBase::allocated) return node.base == model::NodeBase::idle;
  return !node.exclusive && node.cpus_used < model::cpus_for_jobs(node.config);
}

/// The other nodes in the blocks of a job with --exclusive=topo.
/// Source: slurm 26.05 src/slurmctld/node_mgr.c node_mgr_make_node_blocked().
void mark_blocked(const state::ClusterState& state, std::vector<std::uint32_t>& flags) {
  constexpr std::uint32_t kBlocked = 1U << 27;  // NODE_STATE_BLOCKED
  const std::vector<model::Topology>& topologies = state.settings.topologies;
  for (const model::Topology& topology : topologies) {
    if (topology.kind != model::Topology::Kind::block) continue;
    std::set<model::NodeId> held;
    state.active.for_each([&](std::uint64_t, const auto& job) {
      const model::Partition* partition = state.partition(job->partition);
      if (!partition || !job->allocation) return true;
      const bool takes_blocks =
          job->request->shared == job_shared::topo || partition->flags & model::partition_flag::exclusive_topo;
      if (takes_blocks &&
          (partition->topology.empty() ? topologies.front().name : partition->topology) == topology.name)
        for (const model::NodeShare& share : job->allocation->shares) held.insert(share.node);
      return true;
    });
    if (held.empty()) continue;
    for (const model::TopologyUnit& block : topology.units) {
      std::vector<model::NodeId> members;
      for (const std::string& name : expand_hosts(block.nodes).value_or(std::vector<std::string>()))
        if (const model::Node* node = state.node(name)) members.push_back(node->id);
      if (std::erase_if(members, [&](model::NodeId id) { return held.contains(id); }) == 0) continue;
      for (const model::NodeId id : members) flags[id] |= kBlocked;
    }
  }
}

}  // namespace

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
      if (const model::Node* node = state.node(name); node && has_free_cpus(*node) && node->usable())
        flags[node->id] |= model::node_flag::planned;
  mark_blocked(state, flags);
  return flags;
}

}  // namespace flurm::ctld

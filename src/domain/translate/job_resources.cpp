// translate/job_resources.cpp — a job's nodes, CPUs, cores and memory in the run-length form of the wire.
#include <algorithm>
#include <map>

#include "translate/info.hpp"

namespace flurm::ctld {

wire::JobResources job_resources(const state::ClusterState& state, const model::Job& job) {
  const model::Allocation& allocation = *job.allocation;
  wire::JobResources out;
  out.nhosts = static_cast<std::uint32_t>(allocation.shares.size());
  // What was asked for, as Slurm's JSON says it under "allocated_cores"; `cpus` has what was given.
  const model::JobRequest& r = *job.request;
  const std::uint32_t per_node = std::max({r.ntasks_per_node == kNoVal16 ? 0u : r.ntasks_per_node,
                                           r.pn_min_cpus == kNoVal16 ? 0u : r.pn_min_cpus, 1u});
  out.ncpus = std::max(r.min_cpus, out.nhosts * per_node);
  out.node_req = 0;
  out.nodes = allocation.nodes;
  out.whole_node = allocation.whole_node;
  out.cr_type = state.settings.cr_type;
  out.threads_per_core = job.request->threads_per_core == kNoVal16 ? 0 : job.request->threads_per_core;

  std::uint32_t cores = 0;
  std::vector<std::uint32_t> first_core;
  for (const model::NodeShare& share : allocation.shares) {
    const model::NodeConfig& node = state.node(share.node)->config;
    first_core.push_back(cores);
    cores += std::uint32_t{node.sockets} * node.cores;
    if (out.cpu_array_value.empty() || out.cpu_array_value.back() != share.cpus) {
      out.cpu_array_value.push_back(share.cpus);
      out.cpu_array_reps.push_back(0);
    }
    ++out.cpu_array_reps.back();
    out.cpus.push_back(share.cpus);
    out.cpus_used.push_back(0);
    out.memory_allocated.push_back(share.memory_mib);
    out.memory_used.push_back(0);
    if (out.sockets_per_node.empty() || out.sockets_per_node.back() != node.sockets ||
        out.cores_per_socket.back() != node.cores) {
      out.sockets_per_node.push_back(node.sockets);
      out.cores_per_socket.push_back(node.cores);
      out.sock_core_rep_count.push_back(0);
    }
    ++out.sock_core_rep_count.back();
  }
  out.core_bitmap = wire::Bits(cores);
  out.core_bitmap_used = wire::Bits(cores);
  out.node_bitmap = wire::Bits(state.next_node_id);
  for (std::size_t i = 0; i < allocation.shares.size(); ++i) {
    const model::NodeShare& share = allocation.shares[i];
    if (share.node < state.next_node_id) out.node_bitmap.set(share.node);
    const std::uint32_t end = i + 1 < first_core.size() ? first_core[i + 1] : cores;
    out.core_bitmap.set_from(first_core[i], end - first_core[i], share.cores);
    for (std::uint32_t bit = 0; share.cores.empty() && bit < share.cpus && first_core[i] + bit < end; ++bit)
      out.core_bitmap.set(first_core[i] + bit);
  }
  out.node_ranks.resize(allocation.shares.size());
  for (std::uint32_t i = 0; i < out.node_ranks.size(); ++i) out.node_ranks[i] = i;
  return out;
}

void add_step_usage(const state::ClusterState& state, const model::Job& job, wire::JobResources& resources) {
  struct Place {
    std::size_t index = 0;
    std::uint32_t first_core = 0, cores = 0;
  };
  std::map<model::NodeId, Place> places;
  std::uint32_t next_core = 0;
  for (const model::NodeShare& share : job.allocation->shares) {
    const Place place{places.size(), next_core, state.node(share.node)->core_count()};
    places.emplace(share.node, place);
    next_core += place.cores;
  }
  state.for_steps_of(job.id, [&](const auto& step) {
    if (!step->running() || !step->placement) return;
    for (const model::StepShare& share : step->placement->shares) {
      const auto found = places.find(share.node);
      if (found == places.end()) continue;
      const Place& place = found->second;
      if (step->counts_memory()) resources.memory_used[place.index] += share.memory_mib;
      if (!step->counts_cpus()) continue;
      resources.cpus_used[place.index] = static_cast<std::uint16_t>(resources.cpus_used[place.index] + share.cpus);
      resources.core_bitmap_used.set_from(place.first_core, place.cores, share.cores);
    }
  });
}

}  // namespace flurm::ctld

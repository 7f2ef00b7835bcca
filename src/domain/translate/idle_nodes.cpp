// translate/idle_nodes.cpp — see idle_nodes.hpp.
#include "translate/idle_nodes.hpp"

#include <algorithm>
#include <bit>

#include "model/gpus.hpp"
#include "state/accounting/capacity.hpp"

namespace flurm::ctld {
namespace {

using state::Occupancy;

std::optional<Occupancy> why_unavailable(const model::Node& node) {
  if (node.base == model::NodeBase::down) return Occupancy::down;
  if (node.has(node_flag::drain | node_flag::fail)) return Occupancy::drained;
  if (node.asleep() || node.has(node_flag::powered_down | node_flag::powering_down)) return Occupancy::powered_off;
  return node.usable() ? std::nullopt : std::optional(Occupancy::down);
}

model::GpuNumbers without_allocated_gpus(const state::ClusterState& state, const model::Node& node,
                                         model::GpuNumbers gpus) {
  if (gpus.empty()) return gpus;
  state::for_shares_on(state, node, [&](const model::NodeShare& share) {
    for (const std::uint32_t held : model::gpu_numbers(share.gres)) std::erase(gpus, held);
  });
  return gpus;
}

std::uint64_t unused_reserved_cpus(const model::Node& node, const model::ReservedNode& reserved) {
  std::uint64_t cores = 0;
  for (std::size_t i = 0; i < reserved.cores.size(); ++i)
    cores += std::popcount(reserved.cores[i] & ~(i < node.cores_used.size() ? node.cores_used[i] : 0));
  return cores * node.config.cpus / std::max(node.core_count(), 1U);
}

}  // namespace

IdleNodes::IdleNodes(const state::ClusterState& state, TimeS now) {
  state::CapacityReader reader;
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!state::counts_as_capacity(*node)) return true;
    const state::ResourceTime own = reader.each_second(*node);
    counts_.capacity += own;
    add(state, *node, {own.cpu_s, own.gpu_s});
    return true;
  });
  for (const auto& reservation : state.reservations)
    if (reservation->active(now)) reserve(state, *reservation);
}

void IdleNodes::add(const state::ClusterState& state, const model::Node& node, CpusAndGpus capacity) {
  const std::uint64_t taken_mib = std::min(node.memory_used + node.config.mem_spec_limit, node.config.real_memory);
  const bool allocates_memory = (state.settings.cr_type & model::cr_bit::memory) != 0;
  nodes_.resize(node.id + std::size_t{1});
  IdleNode& own = nodes_.back();
  own = {&node, capacity, capacity, allocates_memory ? node.config.real_memory - taken_mib : kInfinite64};
  assign(own, Occupancy::allocated, {node.cpus_used, state::allocated_gpus(state, node)});
  if (const auto part = why_unavailable(node)) assign(own, *part, capacity);
  assign(own, Occupancy::drained, {0, without_allocated_gpus(state, node, model::gpus_out_of_service(node)).size()});
}

void IdleNodes::reserve(const state::ClusterState& state, const model::Reservation& reservation) {
  for (const model::ReservedNode& reserved : reservation.nodes) {
    IdleNode* own = find(reserved.node);
    if (!own) continue;
    const model::Node& node = *own->node;
    assign(*own, Occupancy::reservations,
           reserved.cores.empty()
               ? own->capacity
               : CpusAndGpus{unused_reserved_cpus(node, reserved),
                             without_allocated_gpus(state, node, model::gpu_numbers(reserved.gres)).size()});
  }
}

bool IdleNodes::has_idle() const {
  return std::ranges::any_of(nodes_, [](const IdleNode& each) { return !each.idle.is_empty(); });
}

CpusAndGpus IdleNodes::assign(IdleNode& node, Occupancy part, CpusAndGpus wanted) {
  const CpusAndGpus taken = node.idle.take(wanted);
  counts_[part] += {taken.cpus, taken.gpus};
  return taken;
}

state::OccupiedTime IdleNodes::finish() {
  for (IdleNode& each : nodes_) assign(each, Occupancy::no_demand, each.idle);
  return counts_;
}

}  // namespace flurm::ctld

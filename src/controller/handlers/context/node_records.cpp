// handlers/context/node_records.cpp — see node_records.hpp.
#include "handlers/context/node_records.hpp"

#include <ranges>

#include "base/slurm_releases.hpp"
#include "translate/info.hpp"
#include "translate/shown_flags.hpp"
#include "wire/msg/job_requests.hpp"

namespace flurm::ctld {
namespace {

/// It is in a cloud and switched off: clients before 23.02 see it only where PrivateData=cloud asks for that, which
/// turns the word around.
bool is_away(const model::Node& node) {
  constexpr std::uint32_t kAway = model::node_flag::cloud | model::node_flag::powered_down;
  return (node.flags & kAway) == kAway;
}

/// Of the jobs that may hold GRES of the node.
std::vector<std::shared_ptr<const model::Allocation>> allocations_on(const state::ClusterState& state,
                                                                     const model::Node& node) {
  std::vector<std::shared_ptr<const model::Allocation>> found;
  if (node.config.gres.empty() && node.gres_reported.empty()) return found;
  for (const auto* jobs : {&node.jobs, &node.completing_jobs})
    for (const JobId id : *jobs) found.push_back(state.job(id)->allocation);
  return found;
}

/// The last active reservation that has the node.
std::string reservation_of(const state::ClusterState& state, const model::Node& node,
                           const std::vector<std::uint32_t>& flags, TimeS now) {
  if (node.id >= flags.size() || !(flags[node.id] & model::node_flag::reserved)) return {};
  for (const auto& reservation : std::views::reverse(state.reservations))
    if (reservation->active(now) && reservation->find(node.id)) return reservation->name;
  return {};
}

}  // namespace

bool is_shown(const model::Node& node, std::uint16_t show_flags) {
  if (node.removed) return false;
  return node.base != model::NodeBase::future || (show_flags & wire::show_future) != 0;
}

wire::NodeInfo shown_info(const state::ClusterState& state, const model::Node& node, std::uint16_t show_flags,
                          const std::vector<std::uint32_t>& reserved, std::uint16_t version, TimeS now) {
  wire::NodeInfo info = node_info(state, node, version);
  if (info.version.starts_with("flurm-")) info.version = wire::slurm_version(version);
  if (node.id < reserved.size()) info.node_state |= reserved[node.id];
  info.resv_name = reservation_of(state, node, reserved, now);
  if ((show_flags & wire::show_detail) == 0) {
    info.gres_drain.clear();
    info.gres_used.clear();
  }
  return info;
}

std::string NodeRecords::list(const state::ClusterState& state, const NodeView& view, TimeS now) {
  const std::vector<std::uint32_t> flags = shown_flags(state, now);
  const std::scoped_lock lock(mutex_);
  if (partitions_ != state.partitions || settings_ != state.settings) {
    forms_.clear();
    partitions_ = state.partitions;
    settings_ = state.settings;
  }
  std::vector<Record>& kept = forms_[{view.version, (view.show_flags & wire::show_detail) != 0}];
  kept.resize(state.next_node_id);
  std::vector<std::string_view> records(state.next_node_id);
  state.nodes.for_each([&](std::uint64_t id, const std::shared_ptr<const model::Node>& node) {
    if (!is_shown(*node, view.show_flags) || (!view.shows_away && is_away(*node))) return true;
    if (id < view.hidden.size() && view.hidden[id]) return true;
    Record& record = kept.at(id);
    auto allocations = allocations_on(state, *node);
    std::string reservation = reservation_of(state, *node, flags, now);
    if (record.node != node || record.flags != flags[id] || record.allocations != allocations ||
        record.reservation != reservation) {
      record = {.bytes = wire::pack_node_info(shown_info(state, *node, view.show_flags, flags, view.version, now),
                                              view.version),
                .node = node,
                .flags = flags[id],
                .reservation = std::move(reservation),
                .allocations = std::move(allocations)};
      ++made_;
    }
    records[id] = record.bytes;
    return true;
  });
  return wire::pack_node_info_array(state.now, std::move(records), view.version);
}

std::uint64_t NodeRecords::made() {
  const std::scoped_lock lock(mutex_);
  return made_;
}

}  // namespace flurm::ctld

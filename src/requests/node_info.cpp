// requests/node_info.cpp — what sinfo and scontrol show node, partition ask.
#include <algorithm>

#include "io/clock.hpp"
#include "requests/handlers.hpp"
#include "translate/info.hpp"
#include "translate/reservation.hpp"
#include "translate/shown_flags.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/msg/node_info.hpp"
#include "wire/msg/partition_info.hpp"

namespace flurm::ctld {
namespace {

bool shown(const model::Node& node, std::uint16_t show_flags) {
  if (node.removed) return false;
  return node.base != model::NodeBase::future || show_flags & wire::show_future;
}

/// It is in a cloud and switched off: clients before 23.02 see it only where PrivateData=cloud asks for that, which turns
/// the word around.
bool away(const model::Node& node) {
  constexpr std::uint32_t kAway = model::node_flag::cloud | model::node_flag::powered_down;
  return (node.flags & kAway) == kAway;
}

/// A node as a request with these flags is answered, to a client of `version`.
wire::NodeInfo shown_info(const state::ClusterState& state, const model::Node& node, std::uint16_t show_flags,
                          const std::vector<std::uint32_t>& reserved, std::uint16_t version) {
  wire::NodeInfo info = node_info(state, node);
  if (info.version.starts_with("flurm-")) info.version = wire::slurm_version(version);
  if (node.id < reserved.size()) info.node_state |= reserved[node.id];
  if (!(show_flags & wire::show_detail)) {
    info.gres_drain.clear();
    info.gres_used.clear();
  }
  return info;
}

}  // namespace

Answer node_info_all(Controller& c, const Call& call) {
  const auto* request = call.as<wire::NodeInfoRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  if (c.config->private_data & conf::kPrivateNodes && !c.is_operator(call.uid))
    return rc_answer(call, Errc::access_denied);
  const TimeS changed = std::max(state->nodes_changed, state->jobs_changed);  // jobs make nodes PLANNED
  if (request->last_update && request->last_update - 1 >= std::max(changed, reservations_turned(*state, io::now())))
    return rc_answer(call, Errc::no_change_in_data);
  const bool shows_away = call.version >= wire::v23_02 || c.config->private_data & conf::kPrivateCloudNodes;
  Answer out;
  out.type = wire::MsgType::RESPONSE_NODE_INFO;
  out.make_body = [state, now = io::now(), flags = request->show_flags, shows_away,
                   version = call.version] {
    const std::vector<std::uint32_t> reserved = shown_flags(*state, now);
    wire::NodeInfoArray reply;
    reply.last_update = state->now;
    reply.hidden_nodes = wire::Bits(state->next_node_id);
    reply.node_array.reserve(state->next_node_id);
    for (model::NodeId id = 0; id < state->next_node_id; ++id) {
      const model::Node* node = state->node(id);
      if (node && shown(*node, flags) && (shows_away || !away(*node))) {
        reply.node_array.push_back(shown_info(*state, *node, flags, reserved, version));
      } else {  // node numbers in bit strings must stay right
        reply.hidden_nodes.set(id);
        reply.node_array.emplace_back();
      }
    }
    return codec::pack(reply, version);
  };
  return out;
}

Answer node_info_single(Controller& c, const Call& call) {
  const auto* request = call.as<wire::NodeInfoSingle>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  if (c.config->private_data & conf::kPrivateNodes && !c.is_operator(call.uid))
    return rc_answer(call, Errc::access_denied);
  wire::NodeInfoArray reply;
  reply.last_update = state->now;
  const model::Node* node = state->node(request->node_name);
  if (node && shown(*node, request->show_flags)) {
    reply.hidden_nodes = wire::Bits(1);
    reply.node_array.push_back(
        shown_info(*state, *node, request->show_flags, shown_flags(*state, io::now()), call.version));
  }
  return answer(call, wire::MsgType::RESPONSE_NODE_INFO, reply);
}

Answer partition_info_all(Controller& c, const Call& call) {
  const auto* request = call.as<wire::NodeInfoRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  if (c.config->private_data & conf::kPrivatePartitions && !c.is_operator(call.uid))
    return rc_answer(call, Errc::access_denied);
  if (request->last_update && request->last_update - 1 >= state->partitions_changed)
    return rc_answer(call, Errc::no_change_in_data);
  Answer out;
  out.type = wire::MsgType::RESPONSE_PARTITION_INFO;
  out.make_body = [state, kept = c.partition_records, version = call.version,
                   shows_all = request->show_flags & wire::show_all || c.is_operator(call.uid)] {
    wire::PartitionInfoArray reply;
    reply.last_update = state->now;
    const auto records = kept->of(*state);
    for (const wire::PartitionInfo& each : *records)
      if (shows_all || !(each.flags & model::partition_flag::hidden)) reply.partition_array.push_back(each);
    return codec::pack(reply, version);
  };
  return out;
}

}  // namespace flurm::ctld

// translate/federation.cpp — see federation.hpp.
#include "translate/federation.hpp"

#include <algorithm>

#include "base/words.hpp"
#include "wire/plugin_data.hpp"

namespace flurm::ctld {

std::optional<state::SetFederation> membership_change(const fed::Federation& current, std::string_view cluster,
                                                      const std::vector<wire::OptionalFederation>& federations) {
  state::SetFederation ours;
  for (const auto& [record] : federations) {
    if (!record || !record->cluster_list) continue;
    state::SetFederation one{.name = record->name};
    model::ClusterSet seen = 0;
    for (const wire::ClusterRec& each : *record->cluster_list) {
      if (!(model::cluster_bit(each.fed_id) & ~seen)) continue;
      seen |= model::cluster_bit(each.fed_id);
      if (same_word(each.name, cluster)) one.self = each.fed_id;
      one.members.push_back({.id = each.fed_id,
                             .name = each.name,
                             .host = each.control_host,
                             .port = static_cast<std::uint16_t>(each.control_port),
                             .version = each.rpc_version,
                             .state = each.fed_state,
                             .flags = each.flags,
                             .select_plugin = each.plugin_id_select,
                             .features = each.fed_feature_list.value_or(std::vector<std::string>())});
    }
    if (one.self != 0) ours = std::move(one);
  }
  std::ranges::sort(ours.members, {}, &fed::Member::id);
  if (ours.name == current.name && ours.self == current.self && ours.members == current.members) return std::nullopt;
  return ours;
}

wire::ClusterRec member_record(const fed::Federation& federation, const fed::Member& member) {
  wire::ClusterRec record{.control_host = member.host,
                          .control_port = member.port,
                          .dimensions = 1,
                          .fed_name = federation.name,
                          .fed_id = member.id,
                          .fed_state = member.state,
                          .flags = member.flags,
                          .name = member.name,
                          .plugin_id_select = wire::select_plugin_or_default(member.select_plugin),
                          .rpc_version = member.version};
  if (!member.features.empty()) record.fed_feature_list = member.features;
  if (const fed::Sibling* sibling = federation.sibling(member.id); sibling && sibling->reachable) {
    record.fed_send_open = record.fed_sync_sent = true;
    record.fed_recv_open = record.fed_sync_recvd = sibling->synced;
    if (member.host.empty()) {
      record.control_host = sibling->host;
      record.control_port = sibling->port;
    }
  }
  return record;
}

wire::FederationInfo federation_record(const fed::Federation& federation) {
  if (federation.self == 0) return {};
  wire::FederationRec record{.name = federation.name, .cluster_list = std::vector<wire::ClusterRec>()};
  for (const fed::Member& member : federation.members)
    record.cluster_list->push_back(member_record(federation, member));
  return {std::move(record)};
}

}  // namespace flurm::ctld

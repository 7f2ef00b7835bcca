// dbd/export/shared_entities.cpp — the resources and federations that slurmdbd has to add, change or remove.
#include <algorithm>
#include "acct_wire/translate.hpp"
#include "base/slurm_releases.hpp"
#include "dbd/export/comparison.hpp"
#include "fmt/format.h"

namespace flurm::dbd {
namespace {

wire::ResCond selecting_resource(const acct::Resource& resource, std::vector<std::string> clusters = {}) {
  const std::uint16_t with_clusters = clusters.empty() ? 0 : 1;
  return {.cluster_list = std::move(clusters),
          .flags = wire::flag_wish::not_set,
          .id_list = {std::to_string(resource.id)},
          .with_clusters = with_clusters};
}

wire::ResRec resource_settings(const acct::Resource& resource) {
  return {.count = resource.count,
          .description = resource.description,
          .flags = resource.flags,
          .id = kNoVal32,
          .manager = resource.manager,
          .last_consumed = resource.last_consumed,
          .type = resource.type};
}

/// A share that has changed is removed and added again, so that the sum never exceeds the count.
void plan_resource(Comparison& c, const acct::Resource& own, const acct::Resource* other) {
  const std::string text = fmt::format("resource {}@{}", own.name, own.server);
  const auto has = [](const acct::Resource& resource, const auto& share) {
    return std::ranges::count(resource.shares, share) != 0;
  };
  wire::ResRec record = resource_settings(own);
  if (other) {
    for (const auto& share : other->shares)
      if (!has(own, share))
        c.request("modify " + text, wire::MsgType::DBD_REMOVE_RES, selecting_resource(*other, {share.first}));
    if (c.differ(record, resource_settings(*other)))
      c.request("modify " + text, wire::MsgType::DBD_MODIFY_RES, wire::ModifyRes{{selecting_resource(*other), record}});
    record.id = other->id;
  }
  record.name = own.name;
  record.server = own.server;
  for (const auto& share : own.shares)
    if (!other || !has(*other, share)) record.clus_res_list.push_back(acct::to_wire(share.first, share.second));
  if (!other || !record.clus_res_list.empty())
    c.request("add " + text, wire::MsgType::DBD_ADD_RES, wire::ResList{{{record}}});
}

void plan_membership(Comparison& c, const acct::Cluster& own, const acct::Cluster& other) {
  const wire::ClusterRec unchanged{.fed_state = kNoVal32, .flags = kNoVal32, .plugin_id_select = 0};
  wire::ClusterRec record = unchanged;
  if (own.classification != other.classification) record.classification = own.classification;
  if (own.federation != other.federation) record.fed_name = own.federation;
  if (!own.federation.empty() && own.fed_state != other.fed_state) record.fed_state = own.fed_state;
  if (!std::ranges::is_permutation(own.fed_features, other.fed_features)) record.fed_feature_list = own.fed_features;
  if (record != unchanged)
    c.request("modify cluster " + own.name, wire::MsgType::DBD_MODIFY_CLUSTERS,
              wire::ModifyClusters{{{.cluster_list = {own.name}}, record}});
}

}  // namespace

void plan_resources(Comparison& c) {
  for (const auto& [id, own] : c.ours.resources.rows()) {
    const acct::Resource* other = c.theirs.find_resource(own->name, own->server, own->type);
    if (!own->deleted) plan_resource(c, *own, is_live(other) ? other : nullptr);
  }
  for (const auto& [id, other] : c.theirs.resources.rows())
    if (!other->deleted && !is_live(c.ours.find_resource(other->name, other->server, other->type)))
      c.request(fmt::format("remove resource {}@{}", other->name, other->server), wire::MsgType::DBD_REMOVE_RES,
                selecting_resource(*other));
}

void plan_federations(Comparison& c) {
  for (const auto& [name, own] : c.ours.federations.rows())
    if (!own->deleted && !is_live(c.theirs.federations.find(name)))
      c.request("add federation " + name, wire::MsgType::DBD_ADD_FEDERATIONS,
                wire::FederationList{{{{wire::FederationRec{.name = name, .flags = own->flags}}}}});
  std::multimap<std::uint32_t, const acct::Cluster*> by_id;  // slurmdbd gives each new member the lowest free ID
  for (const auto& [name, own] : c.ours.clusters.rows()) by_id.emplace(own->fed_id, own.get());
  for (const auto& [id, own] : by_id)
    if (const acct::Cluster* other = c.theirs.clusters.find(own->name); !own->deleted && is_live(other))
      plan_membership(c, *own, *other);
  for (const auto& [name, other] : c.theirs.federations.rows())
    if (!other->deleted && !is_live(c.ours.federations.find(name)))
      c.request("remove federation " + name, wire::MsgType::DBD_REMOVE_FEDERATIONS,
                wire::FederationCond{.federation_list = {name}});
}

}  // namespace flurm::dbd

// dbd/export/entities.cpp — which accounts, users, associations and other entities slurmdbd has to add, change or
// remove.
#include <algorithm>
#include "acct_wire/translate.hpp"
#include "base/slurm_releases.hpp"
#include "dbd/export/comparison.hpp"
#include "fmt/format.h"

namespace flurm::dbd {
namespace {

using wire::MsgType;

wire::UserCond selecting_user(const std::string& name) { return {.assoc_cond = {.user_list = std::vector{name}}}; }
wire::AccountCond selecting_account(const std::string& name) { return {.assoc_cond = {.acct_list = {name}}}; }

void plan_new_qos(Comparison& c) {
  // Adding a deleted one again uses up an ID, so those come last.
  for (const bool revives : {false, true})
    for (const auto& [id, qos] : c.ours.qos.rows()) {
      const acct::Qos* other = c.theirs.find_qos(qos->name);
      if (qos->deleted || is_live(other) || revives != (other != nullptr)) continue;
      const wire::QosRec record{.description = qos->description, .flags = wire::flag_wish::not_set, .name = qos->name};
      c.request("add QOS " + qos->name, MsgType::DBD_ADD_QOS, wire::QosList{{{record}}}, "qos_table", revives ? 0 : id);
    }
}

/// An account starts below root if its parent is newer than it; plan_limits() moves it.
void plan_new_assoc(Comparison& c, const acct::Assoc& assoc, std::set<std::uint32_t>& planned) {
  const auto exists = [&](const acct::Assoc& each) {
    return planned.contains(each.id) || is_live(counterpart(c.theirs, each));
  };
  const acct::Assoc* parent = c.ours.assocs().find(assoc.parent_id);
  if (assoc.deleted || !parent || exists(assoc)) return;
  planned.insert(assoc.id);
  wire::AssocRec record{
      .acct = assoc.account, .cluster = assoc.cluster, .partition = assoc.partition, .user = assoc.user};
  if (assoc.user.empty()) {
    record.parent_acct = exists(*parent) ? parent->account : "root";
  } else {
    plan_new_assoc(c, *parent, planned);
    if (!c.theirs.default_assoc(assoc.cluster, assoc.user)) record.is_def = 1;
  }
  c.request("add " + assoc_text(assoc), MsgType::DBD_ADD_ASSOCS, wire::AssocList{{{record}}},
            assoc.cluster + "_assoc_table", counterpart(c.theirs, assoc) ? 0 : assoc.number());
}

void plan_coordinators(Comparison& c, const acct::Account& own, const acct::Account& other) {
  const auto plan = [&](const char* verb, MsgType type, const acct::Account& has, const acct::Account& lacks) {
    for (const std::string& user : has.coordinators)
      if (!lacks.coordinators.contains(user))
        c.request(fmt::format("{} coordinator {} of {}", verb, user, own.name), type,
                  wire::AcctCoord{{own.name}, selecting_user(user)});
  };
  plan("add", MsgType::DBD_ADD_ACCOUNT_COORDS, own, other);
  plan("remove", MsgType::DBD_REMOVE_ACCOUNT_COORDS, other, own);
}

void plan_account(Comparison& c, const acct::Account& own, const acct::Account& other) {
  constexpr std::uint32_t kNoUsersAreCoords = 1U << 3;
  plan_coordinators(c, own, other);
  wire::AccountRec record = acct::to_wire(own);
  if (c.version < wire::v24_05) record.flags = 0;
  if (!c.differ(record, acct::to_wire(other))) return;
  if (other.users_coordinate && !own.users_coordinate) record.flags = kNoUsersAreCoords;
  record.name.clear();
  c.request("modify account " + own.name, MsgType::DBD_MODIFY_ACCOUNTS,
            wire::ModifyAccounts{{selecting_account(own.name), record}});
}

std::string wckey_text(const acct::Wckey& wckey) {
  return fmt::format("wckey {}/{}/{}", wckey.cluster, wckey.user, wckey.name);
}

void plan_wckey(Comparison& c, const acct::Wckey& own) {
  const acct::Wckey* other = c.theirs.find_wckey(own.cluster, own.user, own.name);
  // Adding one again updates it.
  if (!is_live(other) || (own.is_default && !other->is_default))
    c.request("add " + wckey_text(own), MsgType::DBD_ADD_WCKEYS, wire::WckeyList{{{acct::to_wire(own)}}});
}

}  // namespace

void plan_renames(Comparison& c) {
  std::set<std::string> renamed;
  for (const auto& [id, other] : c.theirs.assocs().rows()) {
    const acct::Assoc* own = c.ours.find_assoc(other->cluster, other->number());
    if (!own || own->user.empty() || other->user.empty() || own->created != other->created) continue;
    if (c.ours.users.find(other->user) || c.theirs.users.find(own->user) || !renamed.insert(other->user).second)
      continue;
    c.request(fmt::format("rename user {} to {}", other->user, own->user), MsgType::DBD_MODIFY_USERS,
              wire::ModifyUsers{{selecting_user(other->user), {.name = own->user}}});
  }
}

void plan_new_entities(Comparison& c) {
  for (const auto& [id, tres] : c.ours.tres.rows())
    if (!c.theirs.find_tres(tres->type, tres->name))
      c.request(fmt::format("add TRES {}/{}", tres->type, tres->name), MsgType::DBD_ADD_TRES,
                wire::TresList{{{{.name = tres->name, .type = tres->type}}}}, "tres_table", id);
  plan_new_qos(c);
  for (const auto& [name, cluster] : c.ours.clusters.rows())
    if (!cluster->deleted && !is_live(c.theirs.clusters.find(name)))
      c.request("add cluster " + name, MsgType::DBD_ADD_CLUSTERS,
                wire::ClusterList{{{{.fed_state = kNoVal32, .flags = kNoVal32, .name = name}}}});
  for (const auto& [name, account] : c.ours.accounts.rows())
    if (!account->deleted && !is_live(c.theirs.accounts.find(name)))
      c.request("add account " + name, MsgType::DBD_ADD_ACCOUNTS,
                wire::AccountList{{{{.description = name, .name = name, .organization = name}}}});
  for (const auto& [name, user] : c.ours.users.rows())
    if (!user->deleted && !is_live(c.theirs.users.find(name)))
      c.request("add user " + name, MsgType::DBD_ADD_USERS, wire::UserList{{{acct::to_wire(*user)}}});
}

void plan_new_assocs(Comparison& c) {
  std::set<std::uint32_t> planned;
  for (const bool revives : {false, true})
    for (const auto& [id, assoc] : c.ours.assocs().rows())
      if (revives == (counterpart(c.theirs, *assoc) != nullptr)) plan_new_assoc(c, *assoc, planned);
}

void plan_entity_changes(Comparison& c) {
  for (const auto& [name, account] : c.ours.accounts.rows())
    if (const acct::Account* other = c.theirs.accounts.find(name); !account->deleted && is_live(other))
      plan_account(c, *account, *other);
  for (const auto& [name, user] : c.ours.users.rows())
    if (const acct::User* other = c.theirs.users.find(name);
        !user->deleted && is_live(other) && other->admin_level != user->admin_level)
      c.request("modify user " + name, MsgType::DBD_MODIFY_USERS,
                wire::ModifyUsers{{selecting_user(name), {.admin_level = acct::to_wire(*user).admin_level}}});
  for (const auto& [id, wckey] : c.ours.wckeys.rows())
    if (!wckey->deleted) plan_wckey(c, *wckey);
}

void plan_removals(Comparison& c) {
  for (const auto& [name, user] : c.theirs.users.rows())
    if (!user->deleted && !is_live(c.ours.users.find(name)))
      c.request("remove user " + name, MsgType::DBD_REMOVE_USERS, selecting_user(name));
  for (const auto& [name, cluster] : c.theirs.clusters.rows())
    if (!cluster->deleted && !is_live(c.ours.clusters.find(name)))
      c.request("remove cluster " + name, MsgType::DBD_REMOVE_CLUSTERS, wire::ClusterCond{.cluster_list = {name}});
  for (const auto& [name, account] : c.theirs.accounts.rows())
    if (!account->deleted && !is_live(c.ours.accounts.find(name)))
      c.request("remove account " + name, MsgType::DBD_REMOVE_ACCOUNTS, selecting_account(name));
  for (const auto& [id, assoc] : c.theirs.assocs().rows())
    if (!assoc->deleted && !is_live(counterpart(c.ours, *assoc)))
      c.request("remove " + assoc_text(*assoc), MsgType::DBD_REMOVE_ASSOCS, selecting(*assoc));
  for (const auto& [id, qos] : c.theirs.qos.rows())
    if (!qos->deleted && !is_live(c.ours.find_qos(qos->name)))
      c.request("remove QOS " + qos->name, MsgType::DBD_REMOVE_QOS, wire::QosCond{.name_list = {qos->name}});
  for (const auto& [id, wckey] : c.theirs.wckeys.rows())
    if (!wckey->deleted && !is_live(c.ours.find_wckey(wckey->cluster, wckey->user, wckey->name)))
      c.request("remove " + wckey_text(*wckey), MsgType::DBD_REMOVE_WCKEYS,
                wire::WckeyCond{.cluster_list = {wckey->cluster}, .id_list = {std::to_string(wckey->number())}});
}

}  // namespace flurm::dbd

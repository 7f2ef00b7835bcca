// dbd/export/limits.cpp — the limits and places of associations and QOS that slurmdbd has to change.
#include <algorithm>
#include <functional>
#include "acct_wire/translate.hpp"
#include "base/slurm_releases.hpp"
#include "dbd/export/comparison.hpp"
#include "fmt/format.h"

namespace flurm::dbd {
namespace {

/// Without the fields that identify it.
wire::QosRec qos_settings(const acct::Qos& qos, const acct::Books& books) {
  wire::QosRec record = acct::to_wire(qos, books);
  record.id = 0;
  record.name.clear();
  record.preempt_bitstr = {};
  return record;
}

void plan_qos(Comparison& c, const acct::Qos& own, const acct::Qos& other) {
  const auto modify = [&](const wire::QosRec& record) {
    c.request("modify QOS " + own.name, wire::MsgType::DBD_MODIFY_QOS,
              wire::ModifyQos{{{.name_list = {own.name}}, record}});
  };
  if (wire::QosRec record = qos_settings(own, c.ours); c.differ(record, qos_settings(other, c.theirs))) {
    acct::remove_other_tres(record, other);
    modify(record);
  }
  std::set<std::uint32_t> preempted;
  for (const std::uint32_t id : own.preempt) preempted.insert(c.their_qos(id));
  preempted.erase(0);
  if (preempted == other.preempt) return;
  std::vector<std::string> list;
  for (const std::uint32_t id : preempted.empty() ? other.preempt : preempted)
    list.push_back(fmt::format("{}{}", preempted.empty() ? "-" : "", id));
  modify({.flags = wire::flag_wish::not_set, .preempt_list = list});
}

/// Without the fields that identify it. `their_id` translates the IDs of QOS.
wire::AssocRec assoc_settings(const acct::Assoc& assoc, const std::function<std::uint32_t(std::uint32_t)>& their_id) {
  wire::AssocRec record =
      acct::to_wire(acct::Assoc{.shares = assoc.shares, .limits = assoc.limits, .comment = assoc.comment});
  record.is_def = kNoVal16;
  record.def_qos_id = their_id(record.def_qos_id);
  std::set<std::string> list;
  const auto add = [&](std::string_view sign, const std::vector<std::uint32_t>& ids) {
    for (const std::uint32_t id : ids)
      if (their_id(id) != 0) list.insert(fmt::format("{}{}", sign, their_id(id)));
  };
  add("", assoc.qos);
  if (assoc.qos.empty())
    for (const std::string& delta : assoc.delta_qos) add(delta.substr(0, 1), acct::numbers({delta.substr(1)}));
  record.qos_list.emplace(list.begin(), list.end());
  return record;
}

void plan_assoc(Comparison& c, const acct::Assoc& own, const acct::Assoc& other) {
  const auto modify = [&](const wire::AssocRec& record) {
    c.request("modify " + assoc_text(own), wire::MsgType::DBD_MODIFY_ASSOCS,
              wire::ModifyAssocs{{selecting(other), record}});
  };
  const acct::Assoc* parent = c.ours.assocs().find(own.parent_id);
  const acct::Assoc* their_parent = c.theirs.assocs().find(other.parent_id);
  if (parent && their_parent && parent->account != their_parent->account) modify({.parent_acct = parent->account});
  const acct::Assoc* their_default = own.is_default ? c.theirs.default_assoc(own.cluster, own.user) : nullptr;
  if (own.is_default && !own.user.empty() && (!their_default || their_default->account != own.account))
    modify({.is_def = 1});

  wire::AssocRec wanted =
      assoc_settings(own, [&](std::uint32_t id) { return is_live(c.ours.qos.find(id)) ? c.their_qos(id) : 0; });
  const wire::AssocRec present =
      assoc_settings(other, [&](std::uint32_t id) { return is_live(c.theirs.qos.find(id)) ? id : 0; });
  if (!c.differ(wanted, present)) return;
  const std::string empty_but_not_null(1, '\0');
  if (own.qos.empty() && !std::ranges::includes(*wanted.qos_list, *present.qos_list))
    modify({.def_qos_id = kInfinite32, .qos_list = std::vector{empty_but_not_null}});
  if (wanted.qos_list == present.qos_list || wanted.qos_list->empty()) wanted.qos_list.reset();
  if (wanted.def_qos_id == 0) wanted.def_qos_id = present.def_qos_id == 0 ? kNoVal32 : kInfinite32;
  if (present.comment) wanted.comment = own.comment;
  acct::remove_other_tres(wanted, other);
  modify(wanted);
}

}  // namespace

void plan_limits(Comparison& c) {
  for (const auto& [id, qos] : c.ours.qos.rows())
    if (const acct::Qos* other = c.theirs.find_qos(qos->name); !qos->deleted && is_live(other))
      plan_qos(c, *qos, *other);
  for (const auto& [name, cluster] : c.ours.clusters.rows())
    for (const acct::Books::Placed& each : c.ours.tree(name))
      if (const acct::Assoc* other = counterpart(c.theirs, *each.assoc); !each.assoc->deleted && is_live(other))
        plan_assoc(c, *each.assoc, *other);
}

}  // namespace flurm::dbd

// dbd/modify/publish.cpp — differences of two sets of books.
#include "dbd/modify/publish.hpp"

#include <map>
#include <optional>
#include <set>

#include "acct/coordinators.hpp"
#include "acct/edit.hpp"
#include "base/slurm_releases.hpp"
#include "dbd/common/translate.hpp"
#include "dbd/query/answers.hpp"
#include "fmt/format.h"

namespace flurm::dbd {

namespace {

using wire::UpdateType;

/// Amounts that are gone are told as unlimited, else the controller would keep them.
std::string change_text(const std::string& before, const std::string& now) {
  if (before == now) return {};
  acct::TresCounts counts = acct::parse_tres(now);
  for (const auto& [id, amount] : acct::parse_tres(before)) counts.emplace(id, kInfinite64);
  return acct::format_tres(counts);
}

/// Only what differs; the rest as "unchanged".
wire::AssocRec difference(const wire::AssocRec& before, const wire::AssocRec& now) {
  wire::AssocRec rec;
  rec.id = now.id;
  rec.cluster = now.cluster;
  const auto number = [&](auto member) {
    if (before.*member != now.*member) rec.*member = now.*member;
  };
  for (auto member : {&wire::AssocRec::def_qos_id, &wire::AssocRec::shares_raw, &wire::AssocRec::grp_jobs,
                      &wire::AssocRec::grp_jobs_accrue, &wire::AssocRec::grp_submit_jobs, &wire::AssocRec::grp_wall,
                      &wire::AssocRec::max_jobs, &wire::AssocRec::max_jobs_accrue, &wire::AssocRec::min_prio_thresh,
                      &wire::AssocRec::max_submit_jobs, &wire::AssocRec::max_wall_pj, &wire::AssocRec::priority,
                      &wire::AssocRec::lft, &wire::AssocRec::rgt})
    number(member);
  for (auto member : {&wire::AssocRec::grp_tres, &wire::AssocRec::grp_tres_mins, &wire::AssocRec::grp_tres_run_mins,
                      &wire::AssocRec::max_tres_pj, &wire::AssocRec::max_tres_pn, &wire::AssocRec::max_tres_mins_pj,
                      &wire::AssocRec::max_tres_run_mins})
    rec.*member = change_text(before.*member, now.*member);
  if (before.comment != now.comment) rec.comment = now.comment;
  if (before.is_def != now.is_def) rec.is_def = now.is_def;
  if (before.parent_id != now.parent_id) {
    rec.parent_acct = now.parent_acct;
    rec.parent_id = now.parent_id;
  }
  if (before.qos_list != now.qos_list) {
    // '=': the whole list, in place of the one before.
    rec.qos_list.emplace();
    for (const std::string& id : *now.qos_list) rec.qos_list->push_back("=" + id);
    if (now.qos_list->empty()) rec.qos_list->push_back("");
  }
  rec.lineage = now.lineage;
  return rec;
}

/// Ids of the records that are not the very ones that they were, and of all below them.
std::set<std::uint32_t> touched_assocs(const acct::Books& before, const acct::Books& now) {
  std::set<std::uint32_t> ids;
  now.assocs().changes_since(before.assocs(), [&](std::uint32_t id, const auto&...) { ids.insert(id); });
  return acct::with_below(now, ids);
}

/// Those that are not deleted and that `is_wanted`, by id.
template <class Wanted>
std::map<std::uint32_t, acct::Books::Placed> places(const acct::Books& books, const std::string& cluster,
                                                    const Wanted& is_wanted) {
  std::map<std::uint32_t, acct::Books::Placed> found;
  for (const acct::Books::Placed& placed : books.tree(cluster))
    if (is_wanted(placed.assoc->id) && !placed.assoc->deleted) found.emplace(placed.assoc->id, placed);
  return found;
}

/// Who it is and where it stands, without its limits.
wire::AssocRec tell_place(const acct::Books& books, const acct::Books::Placed& placed) {
  wire::AssocRec rec;
  rec.id = placed.assoc->number();
  rec.cluster = placed.assoc->cluster;
  rec.lft = placed.left;
  rec.rgt = placed.right;
  rec.lineage = lineage(books, *placed.assoc);
  return rec;
}

/// Collects records of one kind.
class Collected {
 public:
  wire::UpdateObject& of(UpdateType type) {
    for (wire::UpdateObject& each : update_.update_list)
      if (each.type == type) return each;
    update_.update_list.emplace_back().type = type;
    return update_.update_list.back();
  }
  wire::AccountingUpdate take() { return std::move(update_); }

 private:
  wire::AccountingUpdate update_;
};

/// Tells of users who have another name, and gives the books as a controller has them then. They are known by their
/// associations and wckeys, which keep their ids; who has none is told as one user who goes and one who comes.
acct::Books rename_updates(Collected& out, const acct::Books& before, const acct::Books& now) {
  std::map<std::string, std::string> old_names;  // by the new one
  const auto note = [&](std::uint32_t, const auto* old, const auto* fresh) {
    if (old && fresh && old->user != fresh->user) old_names.emplace(fresh->user, old->user);
  };
  now.assocs().changes_since(before.assocs(), note);
  now.wckeys.changes_since(before.wckeys, note);
  acct::Books told = before;
  const auto rename = [&](const std::string& from, const std::string& to) {
    out.of(UpdateType::modify_user).users.push_back({.name = to, .old_name = from});
    acct::rename_user(told, from, to);
  };
  for (const auto& [name, old_name] : old_names) {
    if (told.users.find_live(name)) {  // who had the name has got another, or has gone
      const std::string aside = name + " before";
      rename(name, aside);
      for (auto& [later, from] : old_names)
        if (from == name) from = aside;
    }
    if (told.users.find_live(old_name)) rename(old_name, name);
  }
  return told;
}

/// Users of whom something else may have to be told than before. None: any.
std::optional<std::set<std::string>> touched_users(const acct::Books& before, const acct::Books& now,
                                                   const std::string& cluster) {
  std::set<std::string> names;
  const auto add_owner = [&](std::uint32_t, const auto* old, const auto* fresh) {
    for (const auto* each : {old, fresh})
      if (each) names.insert(each->user);
  };
  now.assocs().changes_since(before.assocs(), add_owner);
  const bool same_accounts = !names.contains("") && before.accounts.rows() == now.accounts.rows();
  if (!same_accounts || !before.clusters.find_live(cluster) != !now.clusters.find_live(cluster)) return {};
  now.wckeys.changes_since(before.wckeys, add_owner);
  now.users.changes_since(before.users, [&](const std::string& name, const auto&...) { names.insert(name); });
  return names;
}

void user_updates(Collected& out, const acct::Books& before, const acct::Books& now, const std::string& cluster) {
  const auto touched = touched_users(before, now, cluster);
  if (touched && touched->empty()) return;
  const acct::Coordinators coordinators_before(before), coordinators_now(now);
  const auto tell = [&](const acct::Books& books, const acct::Coordinators& coordinators, const acct::User& user) {
    wire::UserRec rec = tell_user(books, user, {cluster});
    rec.coord_accts = acct::to_wire(coordinators.accounts_of(user.name));
    return rec;
  };
  for (const auto& [name, user] : now.users.rows()) {
    if ((touched && !touched->contains(name)) || user->deleted) continue;
    const acct::User* old = before.users.find_live(name);
    wire::UserRec rec = tell(now, coordinators_now, *user);
    if (!old) {
      out.of(UpdateType::add_user).users.push_back(std::move(rec));
      continue;
    }
    const wire::UserRec was = tell(before, coordinators_before, *old);
    if (was.coord_accts != rec.coord_accts) out.of(UpdateType::add_coord).users.push_back(rec);
    rec.coord_accts = was.coord_accts;
    if (!(was == rec)) out.of(UpdateType::modify_user).users.push_back(std::move(rec));
  }
  now.users.changes_since(before.users, [&](const std::string& name, const auto&...) {
    if (!before.users.find_live(name) || now.users.find_live(name)) return;
    out.of(UpdateType::remove_user).users.emplace_back().name = name;
  });
}

void assoc_updates(Collected& out, const acct::Books& before, const acct::Books& now, const std::string& cluster,
                   std::uint16_t version) {
  // One new association gives most others new left and right numbers, which later releases do not have.
  const bool has_numbers = version < wire::v23_11;
  const std::set<std::uint32_t> touched = touched_assocs(before, now);
  if (touched.empty()) return;
  const auto may_differ = [&](std::uint32_t id) { return has_numbers || touched.contains(id); };
  const auto old = places(before, cluster, may_differ), fresh = places(now, cluster, may_differ);
  for (const auto& [id, placed] : fresh) {
    const auto was = old.find(id);
    if (was == old.end()) {
      out.of(UpdateType::add_assoc).assocs.push_back(tell_assoc(now, placed));
      continue;
    }
    const bool untouched = !touched.contains(id);
    acct::Books::Placed stood = was->second;
    if (!has_numbers) stood = {stood.assoc, placed.left, placed.right};
    if (untouched && stood.left == placed.left && stood.right == placed.right) continue;
    const wire::AssocRec rec = untouched ? tell_place(now, placed) : tell_assoc(now, placed);
    const wire::AssocRec told = untouched ? tell_place(before, stood) : tell_assoc(before, stood);
    if (!(told == rec)) out.of(UpdateType::modify_assoc).assocs.push_back(difference(told, rec));
  }
  for (const auto& [id, placed] : old) {
    if (fresh.contains(id)) continue;
    wire::AssocRec gone;
    gone.id = placed.assoc->number();
    gone.cluster = cluster;
    out.of(UpdateType::remove_assoc).assocs.push_back(std::move(gone));
  }
}

/// A controller is not told that its cluster was deleted, so the root association would keep the usage of all others.
void root_usage_update(Collected& out, const acct::Books& before, const acct::Books& now, const std::string& cluster) {
  const acct::Assoc *old = before.account_assoc(cluster, "root"), *root = now.account_assoc(cluster, "root");
  if (old == nullptr || root == nullptr || old->created == root->created) return;
  if (std::ranges::all_of(now.sub_accounts(root->id), &acct::Assoc::deleted))
    out.of(UpdateType::remove_assoc_usage).assocs.push_back({.acct = "root", .cluster = cluster, .id = root->number()});
}

/// A controller hears of its own cluster's shares.
void resource_updates(Collected& out, const acct::Books& before, const acct::Books& now, const std::string& cluster) {
  const auto shared = [&](const acct::Books& books, std::uint32_t id) -> const acct::Resource* {
    const acct::Resource* resource = books.resources.find_live(id);
    return resource && resource->shares.contains(cluster) ? resource : nullptr;
  };
  const auto tell = [&](UpdateType type, const acct::Resource& resource) {
    wire::ResRec rec = to_wire(resource);
    rec.clus_res_rec = acct::to_wire(cluster, resource.shares.at(cluster));
    out.of(type).res.push_back(std::move(rec));
  };
  for (const auto& [id, row] : now.resources.rows()) {
    const acct::Resource* fresh = shared(now, id);
    const acct::Resource* old = shared(before, id);
    if (fresh && !old) tell(UpdateType::add_res, *fresh);
    if (fresh && old && !(*fresh == *old)) tell(UpdateType::modify_res, *fresh);
  }
  for (const auto& [id, row] : before.resources.rows())
    if (shared(before, id) && !shared(now, id)) tell(UpdateType::remove_res, *row);
}

template <class T, class Tell>
void table_updates(const acct::Table<std::uint32_t, T>& before, const acct::Table<std::uint32_t, T>& now, Tell&& tell) {
  now.changes_since(before, [&](std::uint32_t id, const auto&...) {
    const T *old = before.find_live(id), *row = now.find_live(id);
    if (row && !old) tell(0, *row, nullptr);
    if (row && old && !(*old == *row)) tell(1, *row, old);
  });
  now.changes_since(before, [&](std::uint32_t id, const auto&...) {
    if (const T* old = before.find_live(id); old && !now.find_live(id)) tell(2, *old, old);
  });
}

}  // namespace

wire::AccountingUpdate updates(const acct::Books& before, const acct::Books& now, const std::string& cluster,
                               std::uint16_t version) {
  Collected out;
  for (const auto& [id, tres] : now.tres.rows())
    if (!before.tres.find(id)) out.of(UpdateType::add_tres).tres.push_back(to_wire(*tres));
  constexpr UpdateType kQos[] = {UpdateType::add_qos, UpdateType::modify_qos, UpdateType::remove_qos};
  table_updates(before.qos, now.qos, [&](int kind, const acct::Qos& qos, const acct::Qos* old) {
    wire::QosRec rec = to_wire(qos, now);
    if (kind == 1) {
      const wire::QosRec was = to_wire(*old, before);
      for (auto member : {&wire::QosRec::grp_tres, &wire::QosRec::grp_tres_mins, &wire::QosRec::grp_tres_run_mins,
                          &wire::QosRec::max_tres_mins_pj, &wire::QosRec::max_tres_run_mins_pa,
                          &wire::QosRec::max_tres_run_mins_pu, &wire::QosRec::max_tres_pa, &wire::QosRec::max_tres_pj,
                          &wire::QosRec::max_tres_pn, &wire::QosRec::max_tres_pu, &wire::QosRec::min_tres_pj})
        rec.*member = change_text(was.*member, rec.*member);
    }
    out.of(kQos[kind]).qos.push_back(std::move(rec));
  });
  user_updates(out, rename_updates(out, before, now), now, cluster);
  assoc_updates(out, before, now, cluster, version);
  root_usage_update(out, before, now, cluster);
  constexpr UpdateType kWckey[] = {UpdateType::add_wckey, UpdateType::modify_wckey, UpdateType::remove_wckey};
  table_updates(before.wckeys, now.wckeys, [&](int kind, const acct::Wckey& wckey, const acct::Wckey*) {
    if (wckey.cluster == cluster) out.of(kWckey[kind]).wckeys.push_back(to_wire(wckey));
  });
  resource_updates(out, before, now, cluster);
  const wire::FederationList federations = tell_federations(now);
  // Even an empty list: the last one may have gone.
  if (!(federations == tell_federations(before))) out.of(UpdateType::update_feds).federations = federations.list;
  return out.take();
}

}  // namespace flurm::dbd

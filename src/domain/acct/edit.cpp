// acct/edit.cpp — the changes that books go through.
#include "acct/edit.hpp"

#include <algorithm>

#include "fmt/format.h"

namespace flurm::acct {

void add_cluster(Books& books, Cluster cluster, const Assoc& root, TimeS now) {
  const std::string name = cluster.name;
  cluster.deleted = false;
  cluster.created = cluster.modified = now;
  books.clusters.set(name, std::move(cluster));

  Assoc account = root;
  account.cluster = name;
  account.account = "root";
  account.user.clear();
  account.partition.clear();
  if (account.qos.empty()) account.qos = {1};  // the QOS "normal"
  number_as(books, account, books.find_assoc(name, "root", "", ""));
  account.parent_id = 0;
  account.deleted = false;
  account.created = account.modified = now;
  books.set_assoc(account);

  Assoc user;
  user.cluster = name;
  user.account = user.user = "root";
  user.is_default = true;
  (void)add_assoc(books, user, "root", books.next_assoc_id, now);
}

Result<const Assoc*> add_assoc(Books& books, const Assoc& wish, const std::string& parent, std::uint32_t rank,
                               TimeS now) {
  const Assoc* above = books.account_assoc(wish.cluster, wish.user.empty() ? parent : wish.account);
  if (!above)
    return fail(Errc::invalid_parent_account, "parent account {} does not exist on cluster {}", parent, wish.cluster);
  const Assoc* old = books.find_assoc(wish.cluster, wish.account, wish.user, wish.partition);
  if (old && !old->deleted) return nullptr;
  Assoc assoc = wish;
  number_as(books, assoc, old);
  assoc.parent_id = above->id;
  assoc.rank = old ? old->rank : rank;
  assoc.deleted = false;
  assoc.created = old ? old->created : now;
  assoc.modified = now;
  const std::uint32_t id = assoc.id;
  books.set_assoc(std::move(assoc));
  return books.assocs().find(id);
}

Result<void> move_account(Books& books, std::uint32_t id, const std::string& parent, TimeS now) {
  const Assoc* account = books.assocs().find(id);
  const Assoc* above = books.account_assoc(account->cluster, parent);
  if (!above) return fail(Errc::invalid_parent_account, "parent account {} does not exist", parent);
  if (above->id == account->parent_id)
    return fail(Errc::same_parent_account, "{} is already the parent account", parent);
  if (above->id == id || account->parent_id == 0)
    return fail(Errc::invalid_parent_account, "cannot move account {} under {}", account->account, parent);
  const auto put = [&](std::uint32_t which, std::uint32_t beneath) {
    Assoc moved = *books.assocs().find(which);
    moved.parent_id = beneath;
    moved.rank = books.next_assoc_id++;  // comes first among its new neighbours
    moved.modified = now;
    books.set_assoc(std::move(moved));
  };
  const std::uint32_t old_parent = account->parent_id, new_parent = above->id;
  // Beneath one of its own: that one takes its place first.
  if (books.below(*above, id)) put(new_parent, old_parent);
  put(id, new_parent);
  return {};
}

namespace {

void set_default_account(Books& books, const std::string& cluster, const std::string& user, const std::string& account,
                         TimeS now) {
  std::vector<Assoc> changed;
  for (const Assoc* each : books.assocs().of_user(user)) {
    if (each->cluster != cluster || each->user.empty()) continue;
    const bool wanted = each->account == account && !each->deleted;
    if (each->is_default != wanted) changed.push_back(*each);
  }
  for (Assoc& each : changed) {
    each.is_default = !each.is_default;
    each.modified = now;
    books.set_assoc(std::move(each));
  }
}

}  // namespace

void make_default(Books& books, std::uint32_t id, TimeS now) {
  const Assoc chosen = *books.assocs().find(id);
  set_default_account(books, chosen.cluster, chosen.user, chosen.account, now);
}

void clear_default(Books& books, const std::string& cluster, const std::string& user, TimeS now) {
  set_default_account(books, cluster, user, "", now);
}

void ensure_default(Books& books, const std::string& cluster, const std::string& user, TimeS now) {
  if (books.default_assoc(cluster, user)) return;
  const Assoc* chosen = nullptr;
  const auto before = [](const Assoc& a, const Assoc& b) {
    return a.created != b.created ? a.created > b.created : a.account < b.account;
  };
  for (const Assoc* each : books.assocs().of_user(user)) {
    if (each->deleted || each->cluster != cluster) continue;
    if (!chosen || before(*each, *chosen)) chosen = each;
  }
  if (chosen) make_default(books, chosen->id, now);
}

void rename_user(Books& books, const std::string& from, const std::string& to) {
  if (const User* user = books.users.find(from)) {
    User renamed = *user;
    renamed.name = to;
    books.users.erase(from);
    books.users.set(to, std::move(renamed));
  }
  for (const Assoc* each : books.assocs().of_user(from)) {
    Assoc renamed = *each;
    renamed.user = to;
    books.set_assoc(std::move(renamed));
  }
  for (const Wckey* each : books.wckeys.of_user(from)) {
    Wckey renamed = *each;
    renamed.user = to;
    const std::uint32_t id = renamed.id;
    books.wckeys.set(id, std::move(renamed));
  }
  for (const auto& [name, each] : books.accounts.copy()) {
    if (!each->coordinators.contains(from)) continue;
    Account account = *each;
    account.coordinators.erase(from);
    account.coordinators.insert(to);
    books.accounts.set(name, std::move(account));
  }
}

std::set<std::uint32_t> with_below(const Books& books, const std::set<std::uint32_t>& ids) {
  std::set<std::uint32_t> all;
  std::vector<std::uint32_t> open(ids.begin(), ids.end());
  while (!open.empty()) {
    const std::uint32_t id = open.back();
    open.pop_back();
    if (!all.insert(id).second) continue;
    for (const Assoc* each : books.children(id))
      if (!each->deleted) open.push_back(each->id);
  }
  return all;
}

void remove_assocs(Books& books, const std::set<std::uint32_t>& ids, const std::set<std::uint32_t>& used, TimeS now) {
  // What stays needs what is above it.
  std::set<std::uint32_t> needed;
  const auto is_not_named = [&](const Assoc* each) { return !ids.contains(each->id); };
  for (const std::uint32_t id : ids) {
    const Assoc* at = books.assocs().find(id);
    if (at && !used.contains(id) && !at->deleted && std::ranges::none_of(books.children(id), is_not_named)) continue;
    while (at && needed.insert(at->id).second) at = books.assocs().find(at->parent_id);
  }
  for (std::uint32_t id : ids) {
    const Assoc* old = books.assocs().find(id);
    if (!old) continue;
    if (!needed.contains(id)) {
      books.erase_assoc(id);
      continue;
    }
    Assoc kept;
    number_as(books, kept, old);
    kept.cluster = old->cluster;
    kept.account = old->account;
    kept.user = old->user;
    kept.partition = old->partition;
    kept.parent_id = old->parent_id;
    kept.rank = old->rank;
    kept.created = old->created;
    kept.modified = now;
    kept.deleted = true;
    books.set_assoc(std::move(kept));
  }
}

bool preemption_loop(const Books& books, std::uint32_t id, const std::set<std::uint32_t>& preempt) {
  std::set<std::uint32_t> seen;
  std::vector<std::uint32_t> open(preempt.begin(), preempt.end());
  while (!open.empty()) {
    const std::uint32_t at = open.back();
    open.pop_back();
    if (at == id) return true;
    if (!seen.insert(at).second) continue;
    if (const Qos* qos = books.qos.find_live(at)) open.insert(open.end(), qos->preempt.begin(), qos->preempt.end());
  }
  return false;
}

void forget_qos(Books& books, std::uint32_t id, TimeS now) {
  std::vector<Qos> others;
  for (const auto& [other_id, each] : books.qos.rows())
    if (each->preempt.contains(id)) others.push_back(*each);
  for (Qos& each : others) {
    each.preempt.erase(id);
    books.qos.set(each.id, std::move(each));
  }
  const std::string plus = fmt::format("+{}", id), minus = fmt::format("-{}", id);
  const auto names_it = [&](const std::string& delta) { return delta == plus || delta == minus; };
  std::vector<Assoc> changed;
  for (const auto& [assoc_id, each] : books.assocs().rows()) {
    if (std::ranges::count(each->qos, id) == 0 && std::ranges::none_of(each->delta_qos, names_it)) continue;
    Assoc& copy = changed.emplace_back(*each);
    std::erase(copy.qos, id);
    std::erase_if(copy.delta_qos, names_it);
  }
  for (Assoc& each : changed) {
    each.modified = now;
    books.set_assoc(std::move(each));
  }
}

}  // namespace flurm::acct

// acct/coordinators.cpp — see coordinators.hpp. A controller's books have records only of those accounts that name a
// coordinator, but the associations of all.
#include "acct/coordinators.hpp"

#include <algorithm>
#include <ranges>
#include <vector>

namespace flurm::acct {
namespace {

template <class Map, class Key>
auto values_at(const Map& map, const Key& key) {
  const auto [first, last] = map.equal_range(key);
  return std::ranges::subrange(first, last) | std::views::values;
}

bool names(const Account* account, const std::string& user) {
  return account && !account->deleted && account->coordinators.contains(user);
}

}  // namespace

Coordinators::Coordinators(const Books& books) : books_(books) {
  for (const auto& [name, account] : books.accounts.rows())
    if (!account->deleted)
      for (const std::string& user : account->coordinators) named_in_.emplace(user, name);
  if (named_in_.empty()) return;
  for (const Assoc* each : books.assocs().of_user("")) {
    if (each->deleted) continue;
    by_account_.emplace(each->account, each);
    by_parent_.emplace(each->parent_id, each);
  }
}

Coordinated Coordinators::accounts_of(const std::string& user) const {
  Coordinated accounts;
  std::vector<const Assoc*> open;
  for (const std::string_view account : values_at(named_in_, user)) {
    accounts.emplace(account, true);
    for (const Assoc* each : values_at(by_account_, account)) open.push_back(each);
  }
  while (!open.empty()) {
    const std::uint32_t parent = open.back()->id;
    open.pop_back();
    for (const Assoc* below : values_at(by_parent_, parent)) {
      const bool is_named = accounts.emplace(below->account, false).first->second;
      if (!is_named) open.push_back(below);  // the others were there from the beginning
    }
  }
  return accounts;
}

Coordinated Coordinators::users_of(const std::string& account) const {
  Coordinated users;
  const auto add = [&](const std::string& name, bool direct) {
    if (const Account* found = books_.accounts.find_live(name))
      for (const std::string& user : found->coordinators) users.emplace(user, direct);
  };
  add(account, true);
  for (const Assoc* each : values_at(by_account_, account))
    for (const Assoc* at = books_.assocs().find(each->parent_id); at; at = books_.assocs().find(at->parent_id))
      add(at->account, false);
  return users;
}

Coordinated coordinated(const Books& books, const std::string& user) {
  const auto names_user = [&](const auto& row) { return names(row.second.get(), user); };
  return std::ranges::any_of(books.accounts.rows(), names_user) ? Coordinators(books).accounts_of(user) : Coordinated();
}

bool coordinates(const Books& books, const std::string& cluster, const std::string& user, const std::string& account) {
  if (names(books.accounts.find(account), user)) return true;
  for (const Assoc* at = books.account_assoc(cluster, account); at; at = books.assocs().find(at->parent_id))
    if (names(books.accounts.find(at->account), user)) return true;
  return false;
}

}  // namespace flurm::acct

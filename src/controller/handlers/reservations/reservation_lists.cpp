// handlers/reservations/reservation_lists.cpp — see reservation_lists.hpp.
#include "handlers/reservations/reservation_lists.hpp"

#include <algorithm>
#include <string_view>

#include "base/words.hpp"

namespace flurm::ctld {
namespace {

std::vector<std::string> items(std::string_view list) {
  const auto names = split_names(list);
  return {names.begin(), names.end()};
}

std::string joined(const std::vector<std::string>& names, std::string_view before_each = "") {
  std::string out;
  for (const std::string& name : names) {
    if (!out.empty()) out += ',';
    out += before_each;
    out += name;
  }
  return out;
}

/// The names of a list that is either all with or all without "-".
Result<std::vector<std::string>> plain_names(const std::string& text, bool& denied, Errc mixed) {
  std::vector<std::string> names = items(text);
  denied = !names.empty() && names.front().front() == '-';
  for (std::string& name : names) {
    if ((name.front() == '-') != denied) return fail(mixed, "'{}' mixes allowed and denied names", text);
    if (denied) name.erase(0, 1);
  }
  return names;
}

/// What "+a,-b" asks for.
struct Change {
  enum class Kind : std::uint8_t { set, plus, minus } kind = Kind::set;
  std::string name;
};

Result<std::vector<Change>> changes_of(const std::string& text, Errc mixed) {
  std::vector<Change> out;
  bool relative = false;
  for (const std::string& item : items(text)) {
    const bool plus = item.front() == '+', minus = item.front() == '-';
    if (!plus && !minus && relative) return fail(mixed, "'{}' mixes names with and without + or -", text);
    relative = relative || plus || minus;
    out.push_back({plus    ? Change::Kind::plus
                   : minus ? Change::Kind::minus
                           : Change::Kind::set,
                   plus || minus ? item.substr(1) : item});
  }
  return out;
}

bool sets(const std::vector<Change>& changes) {
  return std::ranges::all_of(changes, [](const Change& each) { return each.kind == Change::Kind::set; });
}

/// Taking a name from an empty list makes it one of those who are kept out; in such a list "-" adds.
bool becomes_denied(const std::vector<Change>& changes, bool empty, bool denied) {
  const bool minus = std::ranges::any_of(changes, [](const Change& each) { return each.kind == Change::Kind::minus; });
  return empty ? minus : denied;
}

bool removes(const Change& change, bool denied) { return (change.kind == Change::Kind::minus) != denied; }

}  // namespace

Result<void> set_users(model::Reservation& r, const std::string& text, const People& people) {
  FLURM_TRY(const std::vector<std::string> names, plain_names(text, r.users_denied, Errc::user_id_missing));
  if (names.empty()) return fail(Errc::user_id_missing, "no users in '{}'", text);
  r.user_ids.clear();
  for (const std::string& name : names) {
    const auto uid = people.uid_of(name);
    if (!uid) return fail(Errc::user_id_missing, "unknown user {}", name);
    r.user_ids.push_back(*uid);
  }
  r.users = text;
  return {};
}

Result<void> set_accounts(model::Reservation& r, const std::string& text) {
  FLURM_TRY(r.account_names, plain_names(text, r.accounts_denied, Errc::invalid_account));
  r.accounts = text;
  return {};
}

Result<void> set_groups(model::Reservation& r, const std::string& text, const People& people) {
  r.user_ids = people.members_of(text);
  if (r.user_ids.empty()) return fail(Errc::group_id_missing, "no users found in groups {}", text);
  r.groups = text;
  return {};
}

Result<void> change_users(model::Reservation& r, const std::string& text, const People& people) {
  FLURM_TRY(const std::vector<Change> changes, changes_of(text, Errc::user_id_missing));
  std::vector<std::uint32_t> ids;
  for (const Change& change : changes) {
    const auto uid = people.uid_of(change.name);
    if (!uid) return fail(Errc::user_id_missing, "unknown user {}", change.name);
    ids.push_back(*uid);
  }
  if (sets(changes)) {
    if (r.groups.empty() || !changes.empty()) r.user_ids = std::move(ids);
    r.users = text;
    r.users_denied = false;
    return {};
  }
  std::vector<std::string> names = items(r.users);
  for (std::string& name : names)
    if (name.front() == '-') name.erase(0, 1);
  if (names.size() != r.user_ids.size()) r.user_ids.clear(), names.clear();  // they were a group's
  r.users_denied = becomes_denied(changes, r.user_ids.empty(), r.users_denied);
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const auto known = std::ranges::find(r.user_ids, ids[i]);
    const auto at = known - r.user_ids.begin();
    if (removes(changes[i], r.users_denied)) {
      if (known == r.user_ids.end())
        return fail(Errc::user_id_missing, "user {} is not listed in the reservation", changes[i].name);
      r.user_ids.erase(known);
      names.erase(names.begin() + at);
    } else if (known == r.user_ids.end()) {
      r.user_ids.push_back(ids[i]);
      names.push_back(changes[i].name);
    }
  }
  if (names.empty()) r.users_denied = false;
  r.users = joined(names, r.users_denied ? "-" : "");
  return {};
}

Result<void> change_accounts(model::Reservation& r, const std::string& text) {
  FLURM_TRY(const std::vector<Change> changes, changes_of(text, Errc::invalid_account));
  if (sets(changes)) {
    r.account_names.clear();
    for (const Change& change : changes) r.account_names.push_back(change.name);
    r.accounts = text;
    r.accounts_denied = false;
    return {};
  }
  r.accounts_denied = becomes_denied(changes, r.account_names.empty(), r.accounts_denied);
  for (const Change& change : changes) {
    const auto known = std::ranges::find(r.account_names, change.name);
    if (removes(change, r.accounts_denied)) {
      if (known == r.account_names.end())
        return fail(Errc::invalid_account, "account {} is not listed in the reservation", change.name);
      r.account_names.erase(known);
    } else if (known == r.account_names.end()) {
      r.account_names.push_back(change.name);
    }
  }
  r.accounts = joined(r.account_names, r.accounts_denied ? "-" : "");
  return {};
}

Result<void> change_groups(model::Reservation& r, const std::string& text, const People& people) {
  FLURM_TRY(const std::vector<Change> changes, changes_of(text, Errc::group_id_missing));
  std::vector<std::string> names = sets(changes) ? std::vector<std::string>() : items(r.groups);
  for (const Change& change : changes) {
    if (change.kind == Change::Kind::minus)
      std::erase(names, change.name);
    else if (std::ranges::find(names, change.name) == names.end())
      names.push_back(change.name);
  }
  r.users_denied = false;
  const std::string groups = joined(names);
  if (!groups.empty()) return set_groups(r, groups, people);
  if (!r.groups.empty()) r.user_ids.clear();
  r.groups.clear();
  return {};
}

namespace {

Result<void> all_exist(const NameList& list, const std::vector<std::string>& names) {
  for (const std::string& name : names)
    if (!list.exists(name)) return fail(list.unknown, "'{}' does not exist", name);
  return {};
}

}  // namespace

Result<void> set_names(const NameList& list, const std::string& text) {
  FLURM_TRY(std::vector<std::string> names, plain_names(text, list.denied, list.unknown));
  FLURM_TRY_VOID(all_exist(list, names));
  std::ranges::sort(names);
  list.names = std::move(names);
  return {};
}

/// Source: slurm 26.05 src/slurmctld/reservation.c _update_qos_list(), _update_allowed_parts_list().
Result<void> change_names(const NameList& list, const std::string& text) {
  FLURM_TRY(const std::vector<Change> changes, changes_of(text, list.unknown));
  std::vector<std::string> names = list.names;
  bool denied = list.denied;
  if (sets(changes) && !changes.empty()) {
    names.clear();
    denied = false;
  }
  for (const Change& change : changes) {
    FLURM_TRY_VOID(all_exist(list, {change.name}));
    std::erase(names, change.name);
    if (!removes(change, denied)) names.push_back(change.name);
  }
  if (names.empty()) return fail(list.unknown, "'{}' would leave the list empty", text);
  std::ranges::sort(names);
  list.names = std::move(names);
  list.denied = denied;
  return {};
}

}  // namespace flurm::ctld

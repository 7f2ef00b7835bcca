// sim/associations.cpp — see associations.hpp.
#include "sim/associations.hpp"

#include "sim/requester.hpp"

namespace flurm::sim {
namespace {

wire::UserRec user_record(const std::string& name) { return {.default_acct = "root", .name = name}; }

wire::AssocRec user_association(const std::string& user, std::uint32_t id) {
  return {.acct = "root", .cluster = "sim", .id = id, .is_def = 1, .parent_id = 1, .user = user};
}

}  // namespace

wire::AccountingUpdate Associations::change() {
  using enum wire::UpdateType;
  const std::string user = one_of({"ann", "bob", "eve"});
  const auto [entry, is_new] = of_user_.try_emplace(user, user_association(user, last_id_ + 1));
  wire::AssocRec& assoc = entry->second;
  assoc.shares_raw = number_between(1, 1000);
  if (is_new) {
    ++last_id_;
    return {{{.type = add_user, .users = {user_record(user)}}, {.type = add_assoc, .assocs = {assoc}}}};
  }
  if (chance(0.5)) return {{{.type = modify_assoc, .assocs = {assoc}}}};
  wire::AccountingUpdate update{
      {{.type = remove_assoc, .assocs = {assoc}}, {.type = remove_user, .users = {user_record(user)}}}};
  of_user_.erase(entry);
  return update;
}

std::vector<wire::UserRec> Associations::users() const {
  std::vector<wire::UserRec> records{user_record("root")};
  for (const auto& [name, assoc] : of_user_) records.push_back(user_record(name));
  return records;
}

std::vector<wire::AssocRec> Associations::all() const {
  std::vector<wire::AssocRec> records{{.acct = "root", .cluster = "sim", .id = 1}, user_association("root", 2)};
  for (const auto& [name, assoc] : of_user_) records.push_back(assoc);
  return records;
}

std::string Associations::difference(const acct::Books& copy) const {
  for (const auto& [name, assoc] : of_user_) {
    const acct::Assoc* known = copy.assocs().find(assoc.id);
    if (!known || !copy.users.find(name)) return "the controllers lack the user " + name;
    if (known->shares != assoc.shares_raw) return "the controllers have outdated shares of " + name;
  }
  const bool has_more = copy.assocs().size() != all().size() || copy.users.size() != users().size();
  return has_more ? "the controllers still have a deleted user" : "";
}

}  // namespace flurm::sim

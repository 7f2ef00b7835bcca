// http_api/budget_access.cpp — see budget_access.hpp.
#include "http_api/budget_access.hpp"

#include <algorithm>

#include "budget/terms_text.hpp"

namespace flurm::api {
namespace {

std::set<std::string> accounts_of_member(const State& state, const Viewer& viewer) {
  std::set<std::string> accounts;
  if (!viewer.is_known() || viewer.name.empty()) return accounts;
  for (const acct::Assoc* each : state.books->assocs().of_user(viewer.name))
    if (!each->deleted) accounts.insert(each->account);
  return accounts;
}

}  // namespace

BudgetAccess::BudgetAccess(const State& state, const Viewer& viewer) : state_(state), viewer_(viewer) {
  for (const std::string& account : accounts_of_member(state, viewer))
    for (std::string& each : lineage(account)) covering_.insert(std::move(each));
}

bool BudgetAccess::sees(std::string_view account) const {
  return viewer_.may(Action::view_budget,
                     {.uid = covering_.contains(account) ? viewer_.uid : kNoVal32, .account = account});
}

bool BudgetAccess::sees_budgets_of(const model::Job& job, TimeS now) const {
  return !state_.budgets ||
         std::ranges::all_of(state_.budgets->covering(*state_.books, job.assoc, job.request->account.str(), now),
                             [&](const budget::Budget* each) { return sees(each->terms().account); });
}

std::set<std::string> BudgetAccess::own_accounts() const {
  std::set<std::string> accounts = accounts_of_member(state_, viewer_);
  if (viewer_.is_known())
    for (const auto& [account, is_direct] : acct::coordinated(*state_.books, viewer_.name))
      if (sees(account)) accounts.insert(account);
  return accounts;
}

Result<std::string> BudgetAccess::named_account(const std::string& name) const {
  const std::string& cluster = state_.settings.cluster_name;
  std::string account = budget::known_spelling({name, ""}, *state_.books, cluster).first;
  const bool exists = state_.books->account_assoc(cluster, account) || !budgets_of(account).empty();
  if (exists && sees(account)) return account;
  return fail(Errc::einval, "account {} does not exist{}", printable(name.substr(0, 200)),
              viewer_.may(Action::view_budget) ? "" : ", or PrivateData hides its budget from you");
}

std::vector<std::string> BudgetAccess::lineage(const std::string& account) const {
  const acct::Books& books = *state_.books;
  std::vector<std::string> names{account};
  for (const acct::Assoc* at = books.account_assoc(state_.settings.cluster_name, account); at;) {
    at = books.assocs().find(at->parent_id);
    if (at) names.push_back(at->account);
  }
  return names;
}

std::vector<const budget::Budget*> BudgetAccess::budgets_of(const std::string& account) const {
  std::vector<const budget::Budget*> found;
  if (!state_.budgets) return found;
  const budget::Ledger::Budgets& all = state_.budgets->budgets();
  for (auto at = all.lower_bound(budget::Key(account, "")); at != all.end() && at->first.first == account; ++at)
    found.push_back(at->second.get());
  return found;
}

std::vector<const budget::Budget*> BudgetAccess::visible_budgets() const {
  std::vector<const budget::Budget*> found;
  if (!state_.budgets) return found;
  for (const auto& [key, each] : state_.budgets->budgets())
    if (sees(key.first)) found.push_back(each.get());
  return found;
}

}  // namespace flurm::api

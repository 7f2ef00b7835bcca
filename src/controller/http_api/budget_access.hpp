// http_api/budget_access.hpp — the accounts whose budgets a viewer may see. Any thread.
#pragma once
#include <set>

#include "budget/ledger.hpp"
#include "http_api/records.hpp"

namespace flurm::api {

/// Its arguments must outlive it.
class BudgetAccess {
 public:
  BudgetAccess(const State& state, const Viewer& viewer);

  bool sees(std::string_view account) const;
  /// Whether the viewer sees each budget to which the job is charged.
  bool sees_budgets_of(const model::Job& job, TimeS now) const;
  /// Those of the viewer's associations, and those that the viewer coordinates.
  std::set<std::string> own_accounts() const;
  /// The account that the viewer has named, as it is spelt. Errors: einval, also for one that is hidden.
  Result<std::string> named_account(const std::string& name) const;
  /// The account and those above it, the nearest first.
  std::vector<std::string> lineage(const std::string& account) const;
  /// Removed ones too. None is advanced.
  std::vector<const budget::Budget*> budgets_of(const std::string& account) const;
  /// The same of all accounts that the viewer sees.
  std::vector<const budget::Budget*> visible_budgets() const;

 private:
  const State& state_;
  const Viewer& viewer_;
  std::set<std::string, std::less<>> covering_;  // the accounts at or above the viewer's associations
};

}  // namespace flurm::api

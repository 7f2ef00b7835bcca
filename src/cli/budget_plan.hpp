// cli/budget_plan.hpp — the budgets of the file of `flurm accounts`. The controllers keep them, not flurmdbd.
#pragma once
#include "state/cluster_state.hpp"
#include "wire/account_changes.hpp"

namespace flurm::cli {

struct BudgetPlan {
  /// What one request to a controller carries, as lines of the file.
  struct Batch {
    std::string put, removed;
  };

  std::vector<wire::AccountChange> changes, prunable;
  std::uint64_t revision = 0;  ///< of the ledger to which the first batch applies
  std::vector<Batch> batches;  ///< There are several only for thousands of changes.
};

/// `text` is the whole file, and `books` are what its other lines will make them.
/// Errors: not_supported; einval, after "line N: ".
Result<BudgetPlan> plan_budgets(std::string_view text, const state::ClusterState& state, const acct::Books& books,
                                bool prunes);

/// Errors: as order(), with a second line that says which budgets were changed.
Result<void> apply_budgets(const std::string& local_dir, const BudgetPlan& plan);

}  // namespace flurm::cli

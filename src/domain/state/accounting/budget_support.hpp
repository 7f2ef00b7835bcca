// state/accounting/budget_support.hpp — whether a cluster can keep to a budget at all.
#pragma once
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::state {

/// Errors: not_supported, with what to do.
inline Result<void> check_budget_support(const ClusterState& state) {
  if (!exists_in(state.format, ChangeBudgets{}))
    return fail(Errc::not_supported,
                "budgets need a newer state format: upgrade all controllers, and see 'flurm versions'");
  if ((state.settings.enforce & model::enforce_flag::assocs) == 0)
    return fail(Errc::not_supported,
                "budgets need AccountingStorageEnforce=associations in slurm.conf, because a job could otherwise name "
                "any account; add it, and run 'scontrol reconfigure'");
  return {};
}

}  // namespace flurm::state

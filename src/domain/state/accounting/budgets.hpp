// state/accounting/budgets.hpp — charges the runs of jobs to the budgets of their accounts (budget/ledger.hpp).
#pragma once
#include "budget/ledger.hpp"
#include "state/accounting/accounting.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

/// Changes a copy of the ledger, which is made if there is none, and stores that.
void edit_budgets(ClusterState& state, const std::function<void(budget::Ledger&)>& change);

/// Sets a run's worst case aside at its start, follows its changes, and settles it when its nodes have cleaned up.
/// `before` is null for a new job.
void follow_budgets(ClusterState& state, const model::Job* before, const model::Job& after);
/// The run is charged for nothing since its last change of size, because its accounting record will be.
void abandon_charges(ClusterState& state, JobId id);
/// The job leaves the state. A run that goes on under Slurm gives back what it has set aside.
void forget_charges(ClusterState& state, const model::Job& job);

/// What one run of a job that has not started would cost, going by its request. Of its partitions and the QOS of its
/// list, this is for the first one that the budgets cover best. The prices of a heterogeneous job are those of all
/// its components. Empty if no budget applies.
std::vector<budget::Quote> quote_request(const ClusterState& state, const model::Job& job, TimeS now);
/// Errors: accounting_policy, if the job has no time limit, or a budget that rejects jobs has too little left.
Result<void> admit_to_budgets(const ClusterState& state, const model::JobRequest& request, const ChargedTo& charged_to,
                              std::string_view partitions, const model::BurstBuffer* buffer, std::uint32_t time_limit);
/// The same for a job of the state.
Result<void> admit_to_budgets(const ClusterState& state, const model::Job& job);
/// Whether the budgets cover the worst case of `job`, which has its allocation and time limit, but has not started.
bool budgets_cover_start(const ClusterState& state, const model::Job& job);
/// Whether they cover what `changed`, a new version of a running job, can cost beyond what is set aside for it.
bool budgets_cover_change(const ClusterState& state, const model::Job& changed);

/// If the job is pending because a budget with WhenEmpty::move is empty, adds that budget's QOS to the job's list.
void move_if_budget_is_empty(ClusterState& state, JobId id);

}  // namespace flurm::state

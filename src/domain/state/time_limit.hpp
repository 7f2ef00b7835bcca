// state/time_limit.hpp — the time limit of a job that was submitted without one follows MaxWall and similar limits.
// Source: slurm 26.05 src/slurmctld/acct_policy.c acct_policy_update_pending_job().
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::state {

/// Whether the job's limit, if any, is the one that `books` imply, rather than a user's, an operator's or DefaultTime.
/// `books` are from books_with_absolute_limits(), here and below.
bool has_implied_time_limit(const ClusterState& state, const acct::Books& books, const model::Job& job);

/// The limit of such a job at submission: kNoVal32 for none, and its current one if it would be rejected.
std::uint32_t implied_time_limit(const ClusterState& state, const acct::Books& books, const model::Job& job);

/// A requeued job keeps neither the MaxTime of the partition that it ran in, nor a MaxWall that has been lowered.
void renew_time_limit(const ClusterState& state, model::Job& job);

}  // namespace flurm::state

// admission/validate_update.hpp — from `scontrol update job` to its command. It needs no running controller.
#pragma once
#include <vector>

#include "admission/checks.hpp"

namespace flurm::ctld {

/// The changes that `desc` asks for, without targets or sender.
state::UpdateJobs requested_changes(const state::ClusterState& state, const conf::Config& config,
                                    const wire::JobDesc& desc);

/// Those that `desc` names, or else those of the job that still exist. Errors: as asked_partitions().
Result<Partitions> updated_partitions(const state::ClusterState& state, const wire::JobDesc& desc,
                                      const model::Job& job);

/// Applies `update` to a copy of each record's request, and checks that as a submission. Completes `update`, and drops
/// the partitions that do not admit every record. Errors: what Slurm rejects, with its codes.
Result<void> validate_update(const CheckContext& context, const wire::JobDesc& desc,
                             const std::vector<const model::Job*>& records, state::UpdateJobs& update);

}  // namespace flurm::ctld

// translate/normalize.hpp — completes a job request, whichever release its client is, before it is logged.
//
// Clients of 22.05 derive task and CPU counts themselves. Later ones, and slurmrestd, leave that to the controller.
// docs/reference/job-requests.md lists the fields. Source: slurm 24.11 src/slurmctld/job_mgr.c
// validate_job_create_req().
#pragma once
#include "base/result.hpp"
#include "model/job.hpp"
#include "model/partition.hpp"
#include "state/command.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// Relates the node count to the node list. `request` was made from `desc`, and has its client_version.
/// Errors: einval, with a text for the user.
Result<void> normalize_nodes(model::JobRequest& request, const wire::JobDesc& desc);

/// Counts the CPUs of all tasks if the client has counted fewer CPUs than tasks. Precedes the partition's checks.
/// Source: slurm 22.05, 26.05 src/slurmctld/job_mgr.c validate_job_create_req().
void normalize_cpus(model::JobRequest& request);

/// Derives tasks, CPUs, generic resources and licenses from each other, once the partition has fixed the minimum number
/// of nodes. Errors: as model::settle_gres(); requested_node_config_unavailable, invalid_licenses.
Result<void> normalize_tasks(model::JobRequest& request, const model::Settings& settings);

/// Adds to an update the task and CPU counts that follow from it. `pending`: the pending jobs that it applies to.
/// Errors: not_supported, if they would need different counts.
Result<void> normalize_update(state::UpdateJobs& update, const std::vector<const model::Job*>& pending);

}  // namespace flurm::ctld

// handlers/federation/redirect.hpp — sends a client to the cluster that is responsible for a job.
#pragma once
#include <optional>
#include <string_view>

#include "handlers/context/controller.hpp"

namespace flurm::ctld {

/// The job ID with which "12", "12_3" or "12+1" starts; 0 if there is none.
JobId leading_job_id(std::string_view name);

/// The reachable origin of another cluster's job, unless the job has started here.
const fed::Member* cancelling_cluster(const state::ClusterState& state, JobId id);

/// Nothing if this cluster handles the request.
std::optional<Answer> redirect(Controller& c, const Call& call);

}  // namespace flurm::ctld

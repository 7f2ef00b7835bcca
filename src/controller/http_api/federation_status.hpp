// http_api/federation_status.hpp — the federation as this cluster sees it. These scan all jobs: call them on a worker.
#pragma once
#include "http_api/records.hpp"

namespace flurm::api {

/// The members; an empty list outside a federation.
Report federation_clusters(const State& state);
/// The members, and the jobs whose lock an unreachable cluster holds.
Report federation_status(const State& state, const Viewer& viewer);

}  // namespace flurm::api

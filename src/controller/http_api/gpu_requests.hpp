// http_api/gpu_requests.hpp — an administrator drains or resumes GPUs, or requests a node's check.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The last part of the path is the action: drain-gpus or resume-gpus.
io::Task<http::Response> change_gpus(ctld::Controller& controller, const Asked& asked);
io::Task<http::Response> request_node_check(ctld::Controller& controller, const Asked& asked);

}  // namespace flurm::api

// http_api/slurm_requests.hpp — routes that become a request of Slurm's protocol in the viewer's name, so that
// permissions are checked in one place.
#pragma once
#include "http_api/arguments.hpp"
#include "http_api/asked.hpp"

namespace flurm::api {

/// The last part of the path is the action: cancel, hold or release; drain or resume.
io::Task<http::Response> change_job(ctld::Controller& controller, const Asked& asked);
io::Task<http::Response> change_node(ctld::Controller& controller, const Asked& asked);
io::Task<http::Response> reservation_list(ctld::Controller& controller, const Asked& asked);

/// The argument "reason" of a drain. Errors: einval.
Result<std::string> drain_reason(const Arguments& arguments);

/// Whether the job is held, and the viewer could release it. This is tried on a copy of the state. Any thread.
bool may_release(const State& state, const Viewer& viewer, const model::Job& job);

}  // namespace flurm::api

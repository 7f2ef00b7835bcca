// http_api/limits.hpp — the limits of QOS, associations and licenses, with what counts against them. Any thread.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

Json qos_list(const State& state, const Viewer& viewer);
Json license_list(const State& state);
/// Those that can apply to the jobs of the user in the query, or of the viewer. Blocks on the name service.
/// Errors: einval, access_denied.
Result<Report> user_limits(auth::Users& users, const Asked& asked);

}  // namespace flurm::api

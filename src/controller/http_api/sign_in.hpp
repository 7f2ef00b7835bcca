// http_api/sign_in.hpp — `flurm web` gets a link, and a browser exchanges it for a session cookie (state/sign_ins.hpp).
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// Whose session the request's cookie names; none if it has no such cookie, or the session has ended.
io::Task<std::optional<std::uint32_t>> session_user(ctld::Controller& controller, const http::Request& request);

io::Task<http::Response> create_link(ctld::Controller& controller, const Asked& asked);
io::Task<http::Response> sign_in(ctld::Controller& controller, const Asked& asked);
io::Task<http::Response> sign_out(ctld::Controller& controller, const Asked& asked);

}  // namespace flurm::api

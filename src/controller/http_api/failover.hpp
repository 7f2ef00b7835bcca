// http_api/failover.hpp — how an open page moves to another controller, and takes its session along.
//
// A browser sends the cookie only to the host that set it. So the page gets three values for each other controller in
// advance, which are derived from the session's stored digest and that controller's name:
//
//   challenge  names the session without being a credential. The page sends it to that controller's address.
//   proof      the response that only that controller can give. A process that has taken its port gets no ticket.
//   ticket     the session's secret, encrypted for that controller. A form posts it there, and receives the cookie.
//
// Nothing is written to the log, and it stays one session, which expires and is signed out everywhere at once.
//
// A request has such standbys only if its Host header names a controller, or the tunnel of `flurm web`. Behind anything
// else, the controllers' addresses may belong to other machines. Loop thread only.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The origins of the other controllers for `connect-src`, each after a space.
std::string standby_sources(const ctld::Controller& controller, std::uint16_t http_port, const http::Request& request);

/// For the event `begin`.
Json standbys_json(const ctld::Controller& controller, const Asked& asked);

/// Whether a page of another controller has sent the request.
bool is_from_standby(const ctld::Controller& controller, std::uint16_t http_port, const http::Request& request);

/// Responds to a challenge.
io::Task<http::Response> prove_standby(ctld::Controller& controller, const Asked& asked);
/// Exchanges a ticket for the cookie, and redirects to the page.
io::Task<http::Response> resume_session(ctld::Controller& controller, const Asked& asked);

}  // namespace flurm::api

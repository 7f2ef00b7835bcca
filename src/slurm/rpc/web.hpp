// rpc/web.hpp — a page for a browser or for Prometheus, asked for on the port where Slurm's programs ask (as slurmctld
// answers from 25.11 on). One GET a connection, without a body; for all else there is the HTTP server.
#pragma once
#include <functional>
#include <string>
#include <string_view>

#include "http/request.hpp"
#include "io/stream.hpp"
#include "io/task.hpp"

namespace flurm::rpc {

struct WebPage {
  int status = 200;  ///< 204: there is nothing to say
  std::string text;
  std::string type = "text/plain; version=0.0.4";
};
/// Runs on a worker.
using MakePage = std::function<WebPage(const http::Request& request)>;
using WebApi = std::function<io::Task<WebPage>(http::Request request, std::string peer)>;

/// The first bytes of a connection are those of such a request: no frame is as long as they would say.
bool is_web_request(std::string_view begin);

/// `buffer` holds what has come so far. Errors: io, timed_out, closed;
/// parse (longer than 8 KiB, or no request).
io::Task<Result<http::Request>> read_web_request(io::Stream& stream, std::string& buffer, io::Deadline deadline);

/// What goes back, whole.
std::string web_answer(const WebPage& page);

}  // namespace flurm::rpc

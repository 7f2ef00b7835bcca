// cli/control.hpp — asks running controllers over HTTP: what anybody may read, and what only administrators may order.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/result.hpp"
#include "cli/site.hpp"
#include "http_client/client.hpp"

namespace flurm::cli {

/// An answer's members; numbers and booleans as their text.
using Fields = std::map<std::string, std::string>;

/// One page of one controller. Errors: communications_connection (it was not reached), io.
Result<std::string> http_get(const Site& site, const std::string& host, const std::string& path);

/// Orders something of the first controller that can be reached; `site.hosts` tells which and in which order. It is the
/// user's own request, signed by munged for each controller anew. The answer's body is at most `body_max` bytes.
/// Errors: what the controller said; communications_connection, none can be reached; timed_out, one took the request
/// and did not answer: it may have been carried out.
Result<std::string> order(const Site& site, const std::string& path, const Fields& arguments,
                          std::size_t body_max = std::size_t{1} << 20);

/// A page of the first controller that has it; also one that says that the cluster does not work. `query`: empty, or with
/// its "?". `as_user`: signed like an order. Errors: what the controller said; communications_connection.
Result<std::string> read_page(const Site& site, const std::string& path, const std::string& query, bool as_user,
                              http_client::Interruption* interruption = nullptr);

/// Passes on a stream of one controller, in the user's name, while `receive` returns true. Returns why it ended:
/// einval, the request is refused for good; access_denied, no credential can be made; or any other error.
Error follow_stream(const Site& site, const std::string& host, const std::string& path,
                    const std::function<bool(std::string_view)>& receive, http_client::Interruption& interruption,
                    const std::string& query = "");

/// For a value in a query.
std::string percent_encoded(std::string_view text);
/// Whether it can name a job, an array or some of its tasks, and so be part of a path. Errors: einval.
Result<void> check_job_name(const std::string& name);

/// The members of a JSON object. Errors: corrupt.
Result<Fields> read_fields(const std::string& json);

/// Finds the cluster, orders, and prints the answer's message, or on standard error what went wrong. The exit status.
int order_and_print(const std::string& local_dir, const std::string& path, const Fields& arguments);

}  // namespace flurm::cli

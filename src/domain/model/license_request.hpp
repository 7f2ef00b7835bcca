// model/license_request.hpp — a request for licenses, compared with those that the cluster has.
#pragma once
#include <string>
#include <string_view>
#include "model/licenses.hpp"

namespace flurm::model {

/// Whether all licenses exist, in each alternative too, and unless `any_count` in that number. Errors:
/// invalid_licenses.
Result<void> check_license_request(std::string_view request, const Licenses& configured, bool any_count);

/// Completes "name" to "name@server" if no local license and exactly one remote license has that name. As in
/// Slurm, a request in which any name lacks a server is rewritten as "a:1;b@server:2".
std::string with_license_servers(std::string_view request, const Licenses& configured);

}  // namespace flurm::model

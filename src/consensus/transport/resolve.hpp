// transport/resolve.hpp — names of the other members' hosts as numeric addresses.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::cluster {

/// True for what needs no looking up.
bool is_numeric(const std::string& host);
/// As io::resolve_host(). Blocks: for worker threads.
Result<std::string> look_up(const std::string& host);

}  // namespace flurm::cluster

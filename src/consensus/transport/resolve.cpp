// transport/resolve.cpp — see resolve.hpp.
#include "transport/resolve.hpp"

#include "io/host_address.hpp"

namespace flurm::cluster {

bool is_numeric(const std::string& host) { return io::is_numeric_address(host); }

Result<std::string> look_up(const std::string& host) { return io::resolve_host(host); }

}  // namespace flurm::cluster

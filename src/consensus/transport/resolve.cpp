// transport/resolve.cpp — see resolve.hpp.
#include "transport/resolve.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

#include "io/host_address.hpp"

namespace flurm::cluster {

bool is_numeric(const std::string& host) {
  in6_addr address;
  return inet_pton(AF_INET, host.c_str(), &address) == 1 || inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

Result<std::string> look_up(const std::string& host) {
  if (is_numeric(host)) return host;
  return io::numeric_address(host);
}

}  // namespace flurm::cluster

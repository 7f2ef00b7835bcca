// io/host_address.hpp — which of a host's addresses this process uses. Any thread.
#pragma once
#include <netdb.h>
#include <string>
#include "base/result.hpp"

namespace flurm::io {

/// CommunicationParameters=DisableIPv4. Otherwise IPv4 is preferred, because Slurm's programs listen there.
void prefer_ipv6(bool is_preferred);

/// The first address of the preferred family, or else the first of all.
const addrinfo& preferred_address(const addrinfo& list);

/// That address of `host`, as text. Blocks. Errors: communications_connection.
Result<std::string> numeric_address(const std::string& host);

}  // namespace flurm::io

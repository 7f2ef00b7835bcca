// io/host_address.hpp — which of a host's addresses this process uses. Any thread.
#pragma once
#include <netdb.h>
#include <string>
#include "base/result.hpp"
#include "io/clock.hpp"
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::io {

/// CommunicationParameters=DisableIPv4. Otherwise IPv4 is preferred, because Slurm's programs listen there.
void prefer_ipv6(bool is_preferred);

/// Whether a host's last known address is used while DNS fails or is slow; by default it is.
void use_last_addresses(bool is_enabled);

bool is_numeric_address(const std::string& host);

/// The host's first address of the preferred family, or else its first of all, as text. Blocks without a timeout.
/// Errors: communications_connection.
Result<std::string> numeric_address(const std::string& host);

/// The same for hosts of the configuration, with a timeout and the last known address. Concurrent calls for one host
/// share a lookup. Errors: communications_connection, timed_out.
Result<std::string> resolve_host(const std::string& host);
/// The same without blocking. Loop thread only.
Task<Result<std::string>> resolve_host(Loop& loop, std::string host, Deadline deadline);

}  // namespace flurm::io

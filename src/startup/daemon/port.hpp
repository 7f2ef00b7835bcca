// daemon/port.hpp — whether a port is free, and who has it. Two daemons of one kind on a machine are a mistake: most
// often Slurm's own, which somebody forgot to stop.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.hpp"

namespace flurm::daemon {

/// host: a numeric address; empty: all. Blocks, two seconds at most, while somebody has it, who may be about to end.
/// Root sees everybody's name, others only that of their own processes. Errors: einval (taken: says by whom, and what
/// to do), io.
Result<void> check_port(const std::string& host, std::uint16_t port);

/// Whether `name` is "localhost", this host's name, with or without its domain, or resolves to one of its addresses.
/// Blocks on the name service.
bool is_this_host(const std::string& name);

/// For NoInAddrAny: the numeric address of this host's name, IPv4 if it has one. Blocks. Errors: io.
Result<std::string> host_address();

}  // namespace flurm::daemon

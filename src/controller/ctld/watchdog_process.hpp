// ctld/watchdog_process.hpp — the watchdog's main function, and what it is told (see watchdog.hpp).
//
// Its standard input is a SOCK_SEQPACKET socket. The first message has a WatchdogSetup and the listening sockets. Each
// further one is a heartbeat of one byte: whether another controller can take the clients.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "codec/archive.hpp"
#include "daemon/authentication.hpp"

namespace flurm::ctld {

/// argv[0] of flurmctld when it runs as the watchdog.
inline constexpr const char* kWatchdogName = "flurmwatchdog";
inline constexpr std::uint64_t kWatchdogHeartbeatMs = 250;
inline constexpr std::size_t kWatchdogSocketsMax = 250;  // Linux passes 253 in one message

struct WatchdogSetup {
  daemon::AuthenticationSettings authentication;
  std::string host;
  std::vector<std::uint16_t> client_ports;
};
void fields(codec::Archive& ar, WatchdogSetup& setup);

/// Returns the exit status.
int run_watchdog();

}  // namespace flurm::ctld

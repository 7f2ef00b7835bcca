// ctld/watchdog.hpp — a process that sends clients to the other controllers while this one is frozen.
//
// The kernel accepts connections for a frozen process, so its clients would time out instead of trying the next
// controller. The watchdog shares the listening sockets, and shuts them down when the heartbeats stop. It kills
// nothing: a controller that continues listens again.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "ctld/core.hpp"
#include "exec/fd.hpp"
#include "exec/process_handle.hpp"

namespace flurm::ctld {

/// The controller's side. Loop thread only.
class Watchdog {
 public:
  /// `http_ports` are shut down together with the client ports.
  Watchdog(Core& core, std::vector<std::uint16_t> http_ports);

  /// Ends the process. Call it whenever a port is closed, since the process would keep that open. The next heartbeat
  /// starts another one.
  void release_ports();

 private:
  void beat();
  Result<void> start();

  Core& core_;
  const std::vector<std::uint16_t> http_ports_;
  exec::ProcessHandle process_;
  exec::Fd heartbeats_;
  std::uint64_t start_after_ms_ = 0;
  io::Timer timer_;
};

}  // namespace flurm::ctld

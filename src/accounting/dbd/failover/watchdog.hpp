// dbd/failover/watchdog.hpp — disconnects a daemon whose event loop has stalled.
//
// The kernel accepts connections for a frozen process, and Slurm's clients wait 45 s before they try the backup. The
// watchdog is a process that shares the daemon's descriptors, and shuts its TCP sockets down. It never kills the
// daemon, and dies with it.
#pragma once
#include <atomic>
#include <cstdint>
#include <memory>

#include "base/result.hpp"

namespace flurm::dbd {

class Watchdog {
 public:
  /// Call it on the main thread as SlurmUser, and early: the process keeps a copy of the memory. Errors: io.
  static Result<std::unique_ptr<Watchdog>> start(std::uint64_t timeout_ms);
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  /// The first call arms it. Returns whether the sockets were shut down since the previous call.
  bool feed();

 private:
  struct Shared {
    std::atomic<std::uint64_t> feeds = 0;
    std::atomic<bool> has_fired = false;
  };
  explicit Watchdog(Shared* shared) : shared_(shared) {}
  [[noreturn]] static void watch(Shared& shared, std::uint64_t timeout_ms);

  Shared* shared_;
};

}  // namespace flurm::dbd

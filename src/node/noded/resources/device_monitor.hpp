// noded/resources/device_monitor.hpp — keeps one flurmdev taking readings, and logs when it cannot.
#pragma once
#include <optional>

#include "exec/device_requests.hpp"
#include "exec/fd.hpp"
#include "io/process.hpp"
#include "io/timer.hpp"

namespace flurm::noded {

/// Loop thread only. The next process starts when the last has exited, so those that hang in the kernel do not pile up.
/// After one that timed out before its first reading, the next starts later and gets more time.
class DeviceMonitor {
 public:
  DeviceMonitor(io::Loop& loop, io::ChildWatch& children) : loop_(loop), children_(children) {}
  ~DeviceMonitor() {
    if (pid_ != 0) children_.forget(pid_);
  }

  /// Unset: stops it.
  void run(std::optional<exec::DeviceRequest> request);

 private:
  void start();
  void check();
  void exited(int wait_status);
  std::uint32_t first_timeout_s() const;
  std::string silence() const;
  void report(const std::string& problem);

  io::Loop& loop_;
  io::ChildWatch& children_;
  std::optional<io::Timer> timer_;
  std::optional<exec::DeviceRequest> request_;
  pid_t pid_ = 0;
  exec::Fd pipe_;
  std::uint64_t started_ms_ = 0, restart_at_ms_ = 0;
  std::uint32_t failed_starts_ = 0;  ///< processes in a row that timed out before their first reading
  std::string problem_;              ///< as last logged
};

}  // namespace flurm::noded

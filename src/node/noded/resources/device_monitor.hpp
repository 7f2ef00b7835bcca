// noded/resources/device_monitor.hpp — keeps one flurmdev taking readings, and logs when it cannot.
#pragma once
#include <optional>

#include "exec/device_requests.hpp"
#include "exec/fd.hpp"
#include "io/process.hpp"
#include "io/timer.hpp"

namespace flurm::noded {

/// Loop thread only. The next process starts when the last has exited, so those that hang in the kernel do not pile up.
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
  void report(const std::string& problem);

  io::Loop& loop_;
  io::ChildWatch& children_;
  std::optional<io::Timer> timer_;
  std::optional<exec::DeviceRequest> request_;
  pid_t pid_ = 0;
  exec::Fd pipe_;
  std::uint64_t first_due_ms_ = 0;
  std::string problem_;  ///< as last logged
};

}  // namespace flurm::noded

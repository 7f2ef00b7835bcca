// noded/resources/clock_setter.hpp — has flurmdev apply the steps' claims on the clocks of CPUs, or of GPUs.
#pragma once
#include <optional>

#include "exec/device_requests.hpp"
#include "io/event.hpp"
#include "io/process.hpp"
#include "io/timer.hpp"

namespace flurm::noded {

/// Loop thread only. One process runs at a time, and covers all changes since the last. Failures are retried.
class ClockSetter {
 public:
  ClockSetter(io::Loop& loop, io::ChildWatch& children) : loop_(loop), children_(children) {}
  ~ClockSetter() {
    if (pid_ != 0) children_.forget(pid_);
  }

  void apply(exec::DeviceRequest request);
  /// Waits for the last request, which has this claim. Returns a line for the claim's user, or nothing.
  io::Task<std::string> result_of(exec::ClockClaim claim, io::Deadline deadline);

 private:
  void start();
  void finish(std::vector<exec::ClockClaim> claims, std::uint64_t version, Result<exec::DeviceResponse> response);

  io::Loop& loop_;
  io::ChildWatch& children_;
  std::optional<io::Timer> retry_;
  exec::DeviceRequest request_;
  std::uint64_t version_ = 0, finished_version_ = 0;
  pid_t pid_ = 0;
  std::vector<exec::ClockClaim> finished_claims_;
  Result<exec::DeviceResponse> response_;
  std::vector<io::Event> waiting_;
};

}  // namespace flurm::noded

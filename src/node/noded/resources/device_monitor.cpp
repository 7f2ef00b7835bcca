// noded/resources/device_monitor.cpp — see device_monitor.hpp.
#include "noded/resources/device_monitor.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "base/log.hpp"
#include "exec/device_readings.hpp"
#include "io/clock.hpp"
#include "noded/resources/device_helper.hpp"

namespace flurm::noded {

void DeviceMonitor::run(std::optional<exec::DeviceRequest> request) {
  constexpr std::uint64_t kCheckMs = 2000;
  if (request == request_) return;
  request_ = std::move(request);
  pipe_.reset();
  if (!request_) return timer_.reset();
  restart_at_ms_ = failed_starts_ = 0;
  started_ms_ = io::monotonic_ms();
  timer_.emplace(loop_, [this] { check(); }).start(kCheckMs, kCheckMs);
  start();
}

void DeviceMonitor::start() {
  if (pid_ != 0 || !request_ || io::monotonic_ms() < restart_at_ms_) return;
  started_ms_ = io::monotonic_ms();
  exec::DeviceRequest request = *request_;
  request.first_timeout_s = first_timeout_s();
  auto helper = start_device_helper(request);
  if (!helper) return report(helper.error().text);
  pid_ = helper->pid;
  pipe_ = std::move(helper->output);
  children_.watch(pid_, [this](int wait_status, const rusage&) { exited(wait_status); });
}

std::uint32_t DeviceMonitor::first_timeout_s() const {
  constexpr std::uint32_t kLongestS = 1800;
  const std::uint32_t least_s = std::max(request_->timeout_s, request_->first_timeout_s);
  return std::max(least_s, std::min(least_s << failed_starts_, kLongestS));
}

std::string DeviceMonitor::silence() const {
  return request_->driver == "ipmi" ? "the driver is not responding; a slow BMC needs a longer EnergyIPMITimeout"
                                    : "the driver is not responding";
}

void DeviceMonitor::exited(int wait_status) {
  constexpr std::uint32_t kDoublingsMax = 8;
  pid_ = 0;
  if (!pipe_) return start();  // we stopped it
  pipe_.reset();
  if (!WIFSIGNALED(wait_status) || WTERMSIG(wait_status) != SIGALRM) return report(device_helper_failure(wait_status));
  const std::uint64_t taken_ms = exec::load_readings(request_->file).taken_ms;
  const bool has_read = started_ms_ <= taken_ms && taken_ms <= io::monotonic_ms();
  failed_starts_ = has_read ? 0 : std::min(failed_starts_ + 1, kDoublingsMax);
  restart_at_ms_ = has_read ? 0 : io::monotonic_ms() + (std::uint64_t{1000} << failed_starts_);
  report(silence());
}

void DeviceMonitor::check() {
  const exec::DeviceReadings readings = exec::load_readings(request_->file);
  const std::uint64_t now_ms = io::monotonic_ms();
  if (!readings.error.empty() || (pipe_ && readings.is_current(now_ms)))
    report(readings.error);
  else if (problem_.empty() && now_ms > started_ms_ + std::uint64_t{first_timeout_s()} * 1000)
    report(silence());
  start();
}

void DeviceMonitor::report(const std::string& problem) {
  if (std::exchange(problem_, problem) != problem && !problem.empty())
    log(Level::warn, "noded.device_not_read", {{"driver", request_->driver}, {"problem", problem}});
}

}  // namespace flurm::noded

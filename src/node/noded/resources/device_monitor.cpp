// noded/resources/device_monitor.cpp — see device_monitor.hpp.
#include "noded/resources/device_monitor.hpp"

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
  first_due_ms_ = io::monotonic_ms() + std::uint64_t{request_->timeout_s} * 1000;
  timer_.emplace(loop_, [this] { check(); }).start(kCheckMs, kCheckMs);
  start();
}

void DeviceMonitor::start() {
  if (pid_ != 0 || !request_) return;
  auto helper = start_device_helper(*request_);
  if (!helper) return report(helper.error().text);
  pid_ = helper->pid;
  pipe_ = std::move(helper->output);
  children_.watch(pid_, [this](int wait_status, const rusage&) {
    pid_ = 0;
    if (!pipe_) return start();  // we stopped it
    pipe_.reset();
    report(device_helper_failure(wait_status));
  });
}

void DeviceMonitor::check() {
  const exec::DeviceReadings readings = exec::load_readings(request_->file);
  const std::uint64_t now_ms = io::monotonic_ms();
  if (!readings.error.empty() || (pipe_ && readings.is_current(now_ms)))
    report(readings.error);
  else if (problem_.empty() && now_ms > first_due_ms_)
    report("the driver is not responding");
  start();
}

void DeviceMonitor::report(const std::string& problem) {
  if (std::exchange(problem_, problem) != problem && !problem.empty())
    log(Level::warn, "noded.device_not_read", {{"driver", request_->driver}, {"problem", problem}});
}

}  // namespace flurm::noded

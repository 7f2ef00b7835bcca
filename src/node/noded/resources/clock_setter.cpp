// noded/resources/clock_setter.cpp — see clock_setter.hpp.
#include "noded/resources/clock_setter.hpp"

#include <unistd.h>

#include "base/log.hpp"
#include "noded/resources/device_helper.hpp"

namespace flurm::noded {

void ClockSetter::apply(exec::DeviceRequest request) {
  if (request == request_) return;
  request_ = std::move(request);
  ++version_;
  start();
}

void ClockSetter::start() {
  if (pid_ != 0) return;
  if (retry_) retry_->stop();
  if (request_.claims.empty() && access(request_.file.c_str(), F_OK) != 0) return;
  auto helper = start_device_helper(request_);
  if (!helper) return finish(request_.claims, version_, fail(helper.error()));
  pid_ = helper->pid;
  children_.watch(pid_, [this, claims = request_.claims, version = version_, output = std::move(helper->output)](
                            int wait_status, const rusage&) {
    pid_ = 0;
    finish(claims, version, device_response(output, wait_status));
    if (version != version_) start();
  });
}

void ClockSetter::finish(std::vector<exec::ClockClaim> claims, std::uint64_t version,
                         Result<exec::DeviceResponse> response) {
  constexpr std::uint64_t kRetryMs = 60'000;
  if (!response || !response->warnings.empty()) {
    log(Level::warn, "noded.clocks_not_set",
        {{"driver", request_.driver}, {"problem", response ? response->warnings.front() : response.error().text}});
    if (!retry_) retry_.emplace(loop_, [this] { start(); });
    retry_->start(kRetryMs);
  }
  finished_claims_ = std::move(claims);
  finished_version_ = version;
  response_ = std::move(response);
  for (io::Event& event : std::exchange(waiting_, {})) event.set({});
}

io::Task<std::string> ClockSetter::result_of(exec::ClockClaim claim, io::Deadline deadline) {
  if (claim.devices.empty()) co_return "";
  const std::string failure = "flurmstepd: warning: cannot set the frequency of " + claim.devices.front() + ": ";
  for (const std::uint64_t version = version_; finished_version_ < version;) {
    io::Event finished(loop_);
    waiting_.push_back(finished);
    auto waiting = finished.wait(deadline);
    if (const auto woken = co_await waiting; !woken) co_return failure + "the driver is not responding";
  }
  if (!response_) co_return failure + response_.error().text;
  for (std::size_t i = 0; i < finished_claims_.size() && i < response_->notes.size(); ++i)
    if (finished_claims_[i] == claim) co_return response_->notes[i];
  co_return "";
}

}  // namespace flurm::noded

// cli/wait.cpp — see wait.hpp.
#include "cli/wait.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <mutex>
#include <random>
#include <set>
#include <stop_token>
#include <string_view>
#include <thread>
#include <utility>

#include "base/numbers.hpp"
#include "base/slurm_numbers.hpp"
#include "cli/control.hpp"
#include "conf/values.hpp"
#include "fmt/ranges.h"

namespace flurm::cli {
namespace {

/// In seconds; 0: none.
Result<std::uint32_t> wait_timeout_s(const std::string& text) {
  if (text.empty()) return 0;
  const auto seconds = conf::parse_time_with_unit_s(text);
  if (!seconds) return fail(Errc::einval, "--timeout: {}", seconds.error().text);
  return *seconds == kInfinite32 ? 0 : *seconds;
}

/// False if the time is over, and true if `stop` came first.
bool sleep_unless_stopped(std::chrono::milliseconds time, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
  return stop.stop_requested();
}

class JobWaiter {
 public:
  JobWaiter(Site site, const WaitCommand& command)
      : site_(std::move(site)), prints_json_(command.json), open_(command.jobs.begin(), command.jobs.end()) {}

  /// Returns the exit status. Errors: what all controllers have refused.
  Result<int> run(std::uint32_t timeout_s) {
    const std::jthread timer([&](const std::stop_token& stop) {
      if (timeout_s == 0 || sleep_unless_stopped(std::chrono::seconds(timeout_s), stop)) return;
      timed_out_.request_stop();
      interruption_.raise();
    });
    while (!open_.empty() && !timed_out_.stop_requested()) FLURM_TRY_VOID(try_each_controller());
    if (open_.empty()) return has_unknown_ ? kWaitFailed : status_;
    fmt::print(stderr, "flurm: timed out waiting for {}\n", fmt::join(open_, " "));
    return kWaitTimedOut;
  }

 private:
  Result<void> try_each_controller() {
    using namespace std::chrono_literals;
    std::size_t refusals = 0;
    Error last;
    was_served_ = false;
    for (const std::string& host : site_.hosts) {
      incomplete_.clear();
      last = follow_stream(
          site_, host, "/api/wait", [this](std::string_view bytes) { return receive(bytes); }, interruption_,
          fmt::format("?jobs={}", percent_encoded(fmt::to_string(fmt::join(open_, " ")))));
      if (open_.empty() || timed_out_.stop_requested()) return {};
      // Without a credential at the start, none is going to come. Later, munged may only be restarting.
      refusals += last.code == Errc::einval || (last.code == Errc::access_denied && !has_connected_) ? 1 : 0;
    }
    if (refusals == site_.hosts.size()) return fail(last);
    failed_rounds_ = was_served_ ? 0 : failed_rounds_ + 1;
    if (failed_rounds_ == 2) fmt::print(stderr, "flurm: still trying to reach a controller: {}\n", last.text);
    // Clients that have lost the same controller must not all return at the same moment.
    const auto pause = std::min(500ms * (failed_rounds_ + 1), 5000ms) + 1ms * (std::random_device()() % 500);
    sleep_unless_stopped(pause, timed_out_.get_token());
    return {};
  }

  bool receive(std::string_view bytes) {
    constexpr std::string_view kData = "\ndata: ";
    was_served_ = has_connected_ = true;
    incomplete_ += bytes;
    std::size_t begin = 0;
    for (std::size_t end = 0; (end = incomplete_.find("\n\n", begin)) != std::string::npos; begin = end + 2)
      if (const std::size_t data = incomplete_.find(kData, begin); data < end)
        take_result(incomplete_.substr(data + kData.size(), end - data - kData.size()));
    incomplete_.erase(0, begin);
    return !open_.empty();
  }

  void take_result(const std::string& data) {
    Fields result = read_fields(data).value_or(Fields());
    if (open_.erase(result["job"]) == 0) return;
    const auto code = as_number<int>(result["exit_code"]);
    if (!code) {
      has_unknown_ = true;
      return fmt::print(stderr, "flurm: {}\n", result["text"]);
    }
    status_ = std::max(status_, *code == kWaitTimedOut || *code == kWaitFailed ? kWaitTimedOut - 1 : *code);
    fmt::print("{}\n", prints_json_ ? data : result["text"]);
    std::fflush(stdout);
  }

  const Site site_;
  const bool prints_json_;
  std::set<std::string> open_;
  std::string incomplete_;
  int status_ = 0, failed_rounds_ = 0;
  bool has_unknown_ = false, has_connected_ = false, was_served_ = false;
  std::stop_source timed_out_;
  http_client::Interruption interruption_;
};

Result<int> checked_wait(const WaitCommand& command) {
  constexpr std::size_t kJobsMax = 1000;
  if (command.jobs.size() > kJobsMax)
    return fail(Errc::einval, "{} jobs are named, and the limit is {}", command.jobs.size(), kJobsMax);
  for (const std::string& each : command.jobs) FLURM_TRY_VOID(check_job_name(each));
  FLURM_TRY(const std::uint32_t timeout_s, wait_timeout_s(command.timeout));
  FLURM_TRY(Site site, find_site(command.local_dir));
  return JobWaiter(std::move(site), command).run(timeout_s);
}

}  // namespace

int wait_for_jobs(const WaitCommand& command) {
  const Result<int> status = checked_wait(command);
  if (!status) fmt::print(stderr, "flurm: {}\n", status.error().text);
  return status.value_or(kWaitFailed);
}

}  // namespace flurm::cli

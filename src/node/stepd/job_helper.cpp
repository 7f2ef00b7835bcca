// stepd/job_helper.cpp — see job_helper.hpp.
#include "stepd/job_helper.hpp"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>

#include "codec/unpack.hpp"
#include "exec/job_helper_messages.hpp"
#include "exec/job_space.hpp"
#include "exec/user_process.hpp"
#include "fmt/format.h"
#include "stepd/connection.hpp"
#include "stepd/file_server.hpp"
#include "stepd/oom_shield.hpp"

namespace flurm::stepd {
namespace {

constexpr int kControlSocket = STDIN_FILENO, kUserSocket = STDOUT_FILENO;

Result<exec::ProcessHandle> start_helper_process(exec::HelperLaunch launch, exec::ProcessTracker& tracker) {
  const exec::Fd space = exec::find_job_space(launch.namespace_base, launch.job_id);
  if (!space && !launch.namespace_base.empty()) return fail(Errc::io, "the job's mount namespace is gone");
  exec::UserProcess process{.user = launch.user, .tracker = &tracker, .mount_namespace = space.get()};
  if (launch.program.text().empty()) {
    process.streams = {kUserSocket, -1, -1};
    return exec::start_as_user(process, serve_files);
  }
  process.streams = {-1, kUserSocket, kUserSocket};
  return exec::start_as_user(process, {.path = launch.program,
                                       .argv = std::move(launch.argv),
                                       .env = std::move(launch.env),
                                       .work_dir = launch.work_dir});
}

/// As a subreaper, this process has children as long as it has descendants.
void kill_descendants(exec::ProcessTracker& tracker) {
  constexpr unsigned kPauseMaxUs = 1'000'000;
  for (unsigned pause_us = 200;; pause_us = std::min(pause_us * 2, kPauseMaxUs)) {
    pid_t reaped = 0;
    while ((reaped = waitpid(-1, nullptr, WNOHANG)) > 0) {
    }
    if (reaped < 0 && errno == ECHILD) return;
    tracker.kill_all();
    usleep(pause_us);
  }
}

Result<void> run_helper_process() {
  FLURM_TRY(const auto frame, read_frame(kControlSocket, exec::kLinkFrameMax));
  FLURM_TRY(auto launch, codec::unpack<exec::HelperLaunch>(frame.body, exec::kJobHelperProtocol));
  if (frame.type != exec::StepFrame::helper_launch || launch.protocol != exec::kJobHelperProtocol)
    return fail(Errc::corrupt, "flurmstepd does not support this request of flurmnd; install both from one release");
  if (launch.cgroup) launch.cgroup->path.step = fmt::format("helper_{}", getpid());
  OomShield shield;
  shield.raise();
  std::string note;
  FLURM_TRY(const auto tracker,
            exec::make_tracker(
                {.cgroup = launch.cgroup, .denied_devices = launch.denied_devices, .moves_caller = false}, &note));
  auto process = shield.without([&] { return start_helper_process(std::move(launch), *tracker); });
  std::optional<int> status;
  if (process) {
    std::array<pollfd, 2> ends{{{kControlSocket, POLLIN, 0}, {process->fd(), POLLIN, 0}}};
    while (poll(ends.data(), ends.size(), -1) < 0 && errno == EINTR) {
    }
    status = process->reap();
    process->signal(SIGKILL);  // it may have been moved out of its cgroup
    process->wait_for_exit(1000);
  }
  kill_descendants(*tracker);
  tracker->remove();
  if (!process) return fail(process.error());
  if (status.value_or(0) != 0) return fail(Errc::error, "wait status {}", *status);
  return {};
}

}  // namespace

int run_job_helper() {
  // `systemctl kill` sends the daemon's signals to every process of its unit.
  for (const int ignored : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE, SIGUSR1, SIGUSR2}) signal(ignored, SIG_IGN);
  const Result<void> done = run_helper_process();
  if (!done) (void)exec::write_all(kControlSocket, done.error().text);
  return done ? 0 : 1;
}

}  // namespace flurm::stepd

// exec/process_handle.cpp — see process_handle.hpp.
#include "exec/process_handle.hpp"

#include <poll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

namespace flurm::exec {
namespace {

bool is_unreaped_child(pid_t pid) {
  siginfo_t ignored{};
  return pid > 0 && waitid(P_PID, static_cast<id_t>(pid), &ignored, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0;
}

}  // namespace

bool signal_child(pid_t child, int number) { return is_unreaped_child(child) && kill(child, number) == 0; }

bool signal_child_group(pid_t child, int number) { return is_unreaped_child(child) && kill(-child, number) == 0; }

ProcessHandle ProcessHandle::open(pid_t pid) { return {pid, Fd(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)))}; }

bool ProcessHandle::signal(int number) const {
  return fd_ && syscall(SYS_pidfd_send_signal, fd_.get(), number, nullptr, 0) == 0;
}

bool ProcessHandle::wait_for_exit(int timeout_ms) const {
  if (!fd_) return true;
  pollfd exited{fd_.get(), POLLIN, 0};
  int ready = 0;
  while ((ready = poll(&exited, 1, timeout_ms)) < 0 && errno == EINTR) {
  }
  return ready > 0;
}

std::optional<int> ProcessHandle::reap() {
  int status = 0;
  if (!fd_ || waitpid(pid_, &status, WNOHANG | __WALL) != pid_) return std::nullopt;
  fd_.reset();
  return status;
}

int signal_listed(const std::function<std::vector<pid_t>()>& list, int number) {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  const std::size_t held_max = std::clamp<std::size_t>(files.rlim_cur / 16, 1, 8192);
  int sent = 0;
  const std::vector<pid_t> pids = list();
  for (std::size_t next = 0; next < pids.size();) {
    std::vector<ProcessHandle> held;
    for (; next < pids.size() && held.size() < held_max; ++next) held.push_back(ProcessHandle::open(pids[next]));
    std::vector<pid_t> members = list();
    std::ranges::sort(members);
    for (const ProcessHandle& process : held)
      sent += std::ranges::binary_search(members, process.pid()) && process.signal(number);
  }
  return sent;
}

}  // namespace flurm::exec

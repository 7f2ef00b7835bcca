// dbd/failover/watchdog.cpp — see watchdog.hpp.
#include "dbd/failover/watchdog.hpp"

#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <new>
#include <utility>

#include "store/tcp_sockets.hpp"

namespace flurm::dbd {

/// Counts its own sleeps, so that a pause of the whole machine is not taken for one of the daemon.
void Watchdog::watch(Shared& shared, std::uint64_t timeout_ms) {
  constexpr int kSleepMs = 250;
  std::uint64_t feeds = 0, silent_ms = 0;
  for (;;) {
    poll(nullptr, 0, kSleepMs);
    const std::uint64_t previous = std::exchange(feeds, shared.feeds.load());
    silent_ms = feeds == previous && feeds != 0 ? silent_ms + kSleepMs : 0;
    if (silent_ms < timeout_ms) continue;
    store::shut_down_all_tcp_sockets();
    shared.has_fired = true;  // only now, since the daemon then opens a new listener
    silent_ms = 0;
  }
}

Result<std::unique_ptr<Watchdog>> Watchdog::start(std::uint64_t timeout_ms) {
  void* memory = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return fail(Errc::io, "cannot start the watchdog: {}", std::strerror(errno));
  std::unique_ptr<Watchdog> watchdog(new Watchdog(new (memory) Shared));
  const pid_t parent = getpid();
  sigset_t all, previous;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &previous);
  const long child = syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0L, 0L, 0L, 0L);
  if (child == 0) {
    prctl(PR_SET_NAME, "dbd-watchdog");
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(0);
    watch(*watchdog->shared_, timeout_ms);
  }
  const int error = errno;
  pthread_sigmask(SIG_SETMASK, &previous, nullptr);
  if (child < 0) return fail(Errc::io, "cannot start the watchdog: {}", std::strerror(error));
  return watchdog;
}

Watchdog::~Watchdog() { munmap(shared_, sizeof(Shared)); }

bool Watchdog::feed() {
  ++shared_->feeds;
  return shared_->has_fired.exchange(false);
}

}  // namespace flurm::dbd

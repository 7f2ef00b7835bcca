// exec/signal_actions.cpp — see signal_actions.hpp.
#include "exec/signal_actions.hpp"

#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

namespace flurm::exec {
namespace {

/// For the system call itself: posix_spawn() leaves the two signals ignored that the C library keeps from us.
struct KernelSignalAction {
  void* handler = nullptr;  // SIG_DFL
  unsigned long flags = 0;
  void* restorer = nullptr;
  std::uint64_t mask = 0;
};

/// In a process with threads, such as a plugin's, setuid() needs the C library's own handlers. exec resets them.
bool is_caught_by_libc(std::size_t signal) {
  if (signal <= SIGSYS || signal >= static_cast<std::size_t>(SIGRTMIN)) return false;
  KernelSignalAction action;
  syscall(SYS_rt_sigaction, signal, nullptr, &action, sizeof action.mask);
  return action.handler != nullptr && action.handler != reinterpret_cast<void*>(SIG_IGN);
}

}  // namespace

Signals caught_or_ignored_signals() {
  Signals changed;
  for (std::size_t signal = 1; signal < changed.size(); ++signal) {
    KernelSignalAction action;
    changed[signal] =
        syscall(SYS_rt_sigaction, signal, nullptr, &action, sizeof action.mask) != 0 || action.handler != nullptr;
  }
  return changed;
}

void set_default_signals(const Signals& changed) {
  const KernelSignalAction action;
  for (std::size_t signal = 1; signal < changed.size(); ++signal)
    if (changed[signal] && !is_caught_by_libc(signal))
      syscall(SYS_rt_sigaction, signal, &action, nullptr, sizeof action.mask);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

}  // namespace flurm::exec

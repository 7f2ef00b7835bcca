// exec/process_handle.hpp — a process held by a pidfd, so that a signal cannot reach another one with the same ID.
#pragma once
#include <sys/types.h>

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "exec/fd.hpp"

namespace flurm::exec {

class ProcessHandle {
 public:
  ProcessHandle() = default;
  /// The process that has this ID now. Unless it is an unreaped child, check afterwards that it is the intended one.
  /// Empty, with errno, if there is none or no descriptor is free.
  static ProcessHandle open(pid_t pid);

  explicit operator bool() const { return static_cast<bool>(fd_); }
  pid_t pid() const { return pid_; }
  /// Readable once the process has exited.
  int fd() const { return fd_.get(); }

  /// False if it is gone.
  bool signal(int number) const;
  /// False if it still lives after that time.
  bool wait_for_exit(int timeout_ms) const;
  /// The wait status of a child that has exited, after which the handle is empty. Does not wait.
  std::optional<int> reap();

 private:
  ProcessHandle(pid_t pid, Fd fd) : pid_(pid), fd_(std::move(fd)) {}

  pid_t pid_ = 0;
  Fd fd_;
};

/// Signals a child of this process, unless it has been reaped: only until then is its ID certain to name it.
bool signal_child(pid_t child, int number);
/// The same for the process group that the child leads.
bool signal_child_group(pid_t child, int number);

/// Signals the processes that `list` returns, but none that has taken over the ID of one of them. Calls `list` again to
/// check that. Returns how many got the signal.
int signal_listed(const std::function<std::vector<pid_t>()>& list, int number);

}  // namespace flurm::exec

// exec/session_tracker.cpp — see session_tracker.hpp.
#include "exec/session_tracker.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>

#include "exec/process_table.hpp"

namespace flurm::exec {

std::vector<ProcessInfo> SessionTracker::processes() {
  std::vector<ProcessInfo> found = descendants(getpid());
  std::erase_if(found, [&](const ProcessInfo& info) {
    return std::ranges::count(left_out_, info.pid) != 0 || std::ranges::count(left_out_, info.parent) != 0;
  });
  if (namespace_init_ != 0)
    std::ranges::copy_if(descendants(namespace_init_), std::back_inserter(found),
                         [own = getsid(0)](const ProcessInfo& orphan) { return orphan.session == own; });
  for (const Adopted& adopted : adopted_) {
    const auto info = process_info(adopted.pid);
    if (!info || info->start_ticks != adopted.start_ticks || info->state == 'Z') continue;
    found.push_back(*info);
    std::ranges::move(descendants(adopted.pid), std::back_inserter(found));
  }
  return found;
}

Result<void> SessionTracker::adopt(pid_t pid) {
  const auto info = process_info(pid);
  if (!info) return fail(Errc::io, "process {} not found", pid);
  adopted_.push_back({.pid = pid, .start_ticks = info->start_ticks});
  return {};
}

std::vector<pid_t> SessionTracker::pids() {
  std::vector<pid_t> pids;
  for (const ProcessInfo& info : processes()) pids.push_back(info.pid);
  return pids;
}

void SessionTracker::kill_all() {
  // Stopped processes cannot fork, so a second look after stopping the first lot finds what a fork bomb made
  // meanwhile; SIGKILL ends stopped processes too.
  signal(SIGSTOP);
  signal(SIGKILL);
}

void SessionTracker::freeze() { signal(SIGSTOP); }
void SessionTracker::thaw() { signal(SIGCONT); }

}  // namespace flurm::exec

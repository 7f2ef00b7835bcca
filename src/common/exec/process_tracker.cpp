// exec/process_tracker.cpp — what all mechanisms share, and the choice of one.
#include "exec/process_tracker.hpp"

#include <sys/prctl.h>

#include "exec/cgroup.hpp"
#include "exec/process_handle.hpp"
#include "exec/session_tracker.hpp"

namespace flurm::exec {

int ProcessTracker::signal(int signal) {
  return signal_listed([this] { return pids(); }, signal);
}

std::vector<ProcessInfo> ProcessTracker::processes() {
  std::vector<ProcessInfo> found;
  for (const pid_t pid : pids())
    if (const auto info = process_info(pid)) found.push_back(*info);
  return found;
}

Result<std::unique_ptr<ProcessTracker>> make_tracker(const TrackerOptions& options, std::string* note) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  note->clear();
  if (options.cgroup) {
    auto created = create_cgroup_tracker(options);
    if (created) return created;
    if (options.cgroup->required || !options.denied_devices.empty()) return created;
    *note = "cgroups cannot be used (" + created.error().text + "); tracking processes by ancestry instead";
  }
  if (!options.denied_devices.empty()) return fail(Errc::io, "devices cannot be constrained without cgroups");
  return std::make_unique<SessionTracker>();
}

}  // namespace flurm::exec

// exec/cgroup.cpp — what both versions share; see cgroup.hpp.
#include "exec/cgroup.hpp"

#include <sys/syscall.h>
#include <unistd.h>

#include <vector>

namespace flurm::exec {

Result<void> CgroupTracker::attach(pid_t pid, TaskIndex task) {
  FLURM_TRY_VOID(move(pid, task));
  if (spec().step.cpus.empty()) return {};
  // Since Linux 6.2 an inherited affinity (the daemon's, or sshd's) still narrows the new cpuset.
  const std::vector<std::uint64_t> all_cpus(kCpusMax / 64, ~std::uint64_t{0});
  (void)syscall(SYS_sched_setaffinity, pid, kCpusMax / 8, all_cpus.data());
  return {};
}

void CgroupTracker::remove() {
  // A thread that is exiting keeps its cgroup busy for a moment.
  constexpr unsigned kPauseMaxUs = 256'000;
  for (unsigned pause_us = 500; !clear() && pause_us <= kPauseMaxUs; pause_us *= 2) usleep(pause_us);
}

static std::unique_ptr<CgroupTracker> make_cgroup_tracker(TrackerOptions options) {
  const auto make = options.cgroup->path.version == CgroupVersion::v2 ? make_cgroup_v2_tracker : make_cgroup_v1_tracker;
  return make(std::move(options));
}

Result<std::unique_ptr<ProcessTracker>> create_cgroup_tracker(const TrackerOptions& options) {
  std::unique_ptr<CgroupTracker> tracker = make_cgroup_tracker(options);
  const CgroupPath& path = options.cgroup->path;
  if (!tracker->empty())
    return fail(Errc::node_setup_environment, "cgroup {}/{}/{} already has processes", path.base, path.job, path.step);
  tracker->clear();  // what an earlier run of the step left must not limit this one, or count for it
  const auto created = tracker->create();
  if (created) return tracker;
  tracker->remove();
  return fail(created.error());
}

CgroupPath helper_cgroup(CgroupPath step, HelperKind kind) {
  step.step.insert(0, kind == HelperKind::servers ? "servers_" : "writers_");
  return step;
}

bool clear_cgroup(const CgroupPath& path) {
  bool cleared = true;
  for (const CgroupPath& each :
       {helper_cgroup(path, HelperKind::servers), helper_cgroup(path, HelperKind::writers), path})
    cleared = make_cgroup_tracker({.cgroup = StepCgroup{.path = each}})->clear() && cleared;
  return cleared;
}

bool has_oom_kill(const CgroupPath& path) {
  return make_cgroup_tracker({.cgroup = StepCgroup{.path = path}})->has_oom_kill();
}

}  // namespace flurm::exec

// stepd/helper_cgroups.cpp — see helper_cgroups.hpp.
#include "stepd/helper_cgroups.hpp"

namespace flurm::stepd {

void HelperCgroups::configure(const exec::StepCgroup& step, const std::vector<exec::DeviceNumber>& denied_devices) {
  of_step_ = {.cgroup = step, .denied_devices = denied_devices, .moves_caller = false};
  of_step_->cgroup->per_task = of_step_->cgroup->oom_kill_step = false;
}

Result<exec::ProcessTracker*> HelperCgroups::create(exec::HelperKind kind) {
  std::unique_ptr<exec::ProcessTracker>& tracker = trackers_[static_cast<std::size_t>(kind)];
  if (of_step_ && !tracker) {
    exec::TrackerOptions options = *of_step_;
    options.cgroup->path = exec::helper_cgroup(options.cgroup->path, kind);
    FLURM_TRY(tracker, exec::create_cgroup_tracker(options));
  }
  return tracker.get();
}

void HelperCgroups::remove() {
  of_step_.reset();
  for (std::unique_ptr<exec::ProcessTracker>& tracker : trackers_)
    if (const auto removed = std::move(tracker)) removed->remove();
}

}  // namespace flurm::stepd

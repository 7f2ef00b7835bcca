// stepd/helper_cgroups.hpp — the cgroups of a step's helpers, below its job's and with its devices and limits.
#pragma once
#include <array>
#include <memory>
#include <optional>

#include "exec/cgroup.hpp"

namespace flurm::stepd {

/// Each is created when its first helper starts, so a plain step has none.
class HelperCgroups {
 public:
  /// For a step that is in cgroups.
  void configure(const exec::StepCgroup& step, const std::vector<exec::DeviceNumber>& denied_devices);

  /// Null if the step is in none. Errors: as create_cgroup_tracker().
  Result<exec::ProcessTracker*> create(exec::HelperKind kind);
  /// Null unless it has been created.
  exec::ProcessTracker* find(exec::HelperKind kind) const { return trackers_[static_cast<std::size_t>(kind)].get(); }
  /// Kills what is left in them.
  void remove();

 private:
  std::optional<exec::TrackerOptions> of_step_;
  std::array<std::unique_ptr<exec::ProcessTracker>, 2> trackers_;
};

}  // namespace flurm::stepd

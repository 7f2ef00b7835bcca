// exec/cgroup_spec.hpp — where a step's cgroups are and what they enforce. The node daemon decides; the step daemon
// applies it.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/types.hpp"

namespace flurm::exec {

/// As many CPUs as Linux supports.
inline constexpr std::size_t kCpusMax = 8192;

enum class CgroupVersion : std::uint8_t { v1, v2 };

/// v2: <root>/<base>/<job>/<step>. v1: <root>/<controller>/<base>/<job>/<step>.
struct CgroupPath {
  CgroupVersion version = CgroupVersion::v2;
  std::string root;  ///< CgroupMountpoint
  std::string base;  ///< outlives the job: "system.slice/slurmstepd.scope" or "slurm"; may be empty
  std::string job;   ///< removed with its last step: "job_12" or "uid_1000/job_12"
  std::string step;  ///< "step_batch"
};

struct CgroupLimits {
  std::string cpus;                     ///< in the kernel's list format; empty: not constrained
  std::uint64_t memory_bytes = 0;       ///< 0: not constrained
  std::uint64_t soft_bytes = 0;         ///< v1 only: reclaimed down to this when the node is short of memory
  std::uint64_t swap_bytes = kNoVal64;  ///< in addition to memory_bytes; kNoVal64: not constrained
};

struct StepCgroup {
  CgroupPath path;
  std::vector<std::string> controllers;  ///< v1: besides the freezer
  CgroupLimits job, step;
  std::uint64_t swappiness = kNoVal64;  ///< v1 only
  bool required = false;                ///< it enforces a limit, so the step must not run without it
  bool per_task = false;                ///< each task gets a cgroup of its own
  bool oom_kill_step = false;           ///< one OOM kill terminates the whole step
};

}  // namespace flurm::exec

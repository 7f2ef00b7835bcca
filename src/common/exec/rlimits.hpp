// exec/rlimits.hpp — resource limits that travel from the submitting shell to the task.
#pragma once
#include <sys/resource.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exec/environment.hpp"

namespace flurm::exec {

/// Bit of each limit in a propagation mask, by the names of PropagateResourceLimits: AS, CORE, CPU, DATA, FSIZE,
/// MEMLOCK, NOFILE, NPROC, RSS, STACK. 0 for a name that is none of them.
std::uint32_t rlimit_bit(std::string_view name);
inline constexpr std::uint32_t kAllRlimits = 0xffffffff;

/// A soft limit that a task is to have in place of the one it inherits.
struct RlimitChange {
  int resource = 0;
  std::optional<rlimit> wanted;  ///< none: the value could not be read
  std::string complaint;         ///< for the user, if it is not set; empty: nobody is told
};

/// Takes the SLURM_RLIMIT_* variables out of `env`. Of the limits that the mask names, or that the user asked for (the
/// value then starts with U), returns those that the caller does not have yet. (slurm 22.05 slurmstepd/ulimits.c)
std::vector<RlimitChange> take_rlimits(Environment& env, std::uint32_t propagate_mask);

/// Call in the task's process as its last act before exec: a low limit hits what comes after.
void apply_rlimits(std::span<const RlimitChange> changes, std::uint64_t memory_mib,
                   const std::function<void(std::string)>& complain);

/// Soft and hard limit of a process (0: this one) become `value` where they may be more. False: that was refused.
bool lower_rlimit(int resource, std::uint64_t value, int pid = 0);

}  // namespace flurm::exec

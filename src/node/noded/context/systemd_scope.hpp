// noded/context/systemd_scope.hpp — asks systemd for a scope unit whose cgroup is delegated to us.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <string>

#include "base/result.hpp"

namespace flurm::noded {

struct ScopeRequest {
  std::string name, slice;  ///< "slurmstepd.scope", "system.slice"
  pid_t pid = 0;            ///< its first process; systemd removes a scope that has none
  std::string daemon_unit;  ///< stopped first at shutdown, so that no job is launched meanwhile; may be empty
  std::uint64_t stop_timeout_s = 0;
};

bool host_runs_systemd();

/// Blocks until systemd has queued the request; the process is moved some time later. Errors: node_setup_environment.
Result<void> start_scope(const ScopeRequest& request);

/// The cgroup of a slice: "a-b.slice" is "a.slice/a-b.slice".
std::string slice_cgroup(const std::string& slice);

/// The cgroup of /proc/`process` in the hierarchy that systemd manages: "/system.slice/flurmnd.service".
std::string systemd_cgroup_of(const std::string& process);

}  // namespace flurm::noded

// noded/context/node_cgroups.hpp — the cgroups that belong to the node rather than to a job: the scope in which jobs
// live, and the daemon's own (MemSpecLimit).
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "exec/cgroup_spec.hpp"
#include "exec/fd.hpp"
#include "io/process.hpp"

namespace flurm::noded {

struct NodeSetup;

struct CgroupTree {
  exec::CgroupPath path;                        ///< without job and step
  std::vector<std::string> controllers;         ///< available to jobs
  std::vector<std::string> supervisor_cgroups;  ///< see exec::StepLaunch
};

/// Loop thread only. Creating the scope blocks the loop until systemd responds, normally once per boot.
class NodeCgroups {
 public:
  NodeCgroups(const NodeSetup& setup, io::ChildWatch& children) : setup_(setup), children_(children) {}

  /// At startup and after a reconfiguration. Logs what fails.
  void configure();
  /// For a launch. Sets the tree up again if that failed or the scope was stopped. Errors: the text says why.
  const Result<CgroupTree>& tree();
  /// Applies MemSpecLimit. To be repeated, because systemd resets the limits of a service when it reloads.
  /// has_unconfined_steps: job processes may be in the daemon's cgroup, which then must not be limited yet.
  void limit_daemon(bool has_unconfined_steps);
  /// When the daemon exits: removes what no job uses.
  void release();

 private:
  Result<CgroupTree> set_up();
  Result<void> set_up_v1(CgroupTree& tree);
  Result<void> set_up_v2(CgroupTree& tree);
  void claim_name();
  bool uses_systemd() const;
  std::string scope_name() const;
  std::string scope_cgroup() const;
  Result<void> create_scope(const std::string& hierarchy);
  Result<void> enter_own_cgroup();

  const NodeSetup& setup_;
  io::ChildWatch& children_;
  Result<CgroupTree> tree_ = CgroupTree{};
  std::uint64_t retry_at_ms_ = 0;
  std::string service_;  ///< the systemd unit of this daemon; empty: it has none of its own
  std::string name_;     ///< distinguishes our tree from others on this host; usually empty
  std::string lock_path_;
  exec::Fd lock_;
  pid_t placeholder_ = 0;   ///< the process that we started to keep an idle scope alive
  std::string limit_file_;  ///< where MemSpecLimit is applied; empty: it is not
  bool limit_failed_ = false;
};

}  // namespace flurm::noded

// exec/process_namespaces.hpp — a job's PID and user namespaces (clone_ns_flags of namespace.yaml).
//
// Step daemons stay outside, so that they report the host's process IDs and can set up cgroups and device filters.
// Each namespace is bind-mounted on a file in `directory`. All of this needs root.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "exec/fd.hpp"
#include "exec/identity.hpp"

namespace flurm::exec {

/// write_maps: gets a process in the new namespace. Errors: node_setup_environment, and those of `write_maps`.
Result<void> make_user_namespace(const std::string& directory, const std::function<Result<void>(pid_t)>& write_maps);
/// Maps each user and group ID to itself. Errors: node_setup_environment.
Result<void> write_identity_maps(pid_t pid);

/// Starts this program as the namespace's init process, with an argv[0] that ends in kInitTitleEnd. It is in the
/// caller's cgroups, but not its descendant: the caller stops being a subreaper. Errors: node_setup_environment.
Result<void> make_pid_namespace(const std::string& directory, std::uint32_t job_id);
inline constexpr std::string_view kInitTitleEnd = ".namespace]";
/// The main function of that process.
int run_namespace_init();
/// Its process ID on the host; 0 if there is none.
pid_t namespace_init(const std::string& directory);

/// Kills all processes of the PID namespace, and unmounts both files.
void remove_process_namespaces(const std::string& directory);

/// While it lives, the children of this thread start in a PID namespace, and it cannot start threads.
class ChildrenInNamespace {
 public:
  /// Does nothing for -1. Call it outside the job's mount namespace. Errors: node_fork_failed.
  static Result<ChildrenInNamespace> begin(int pid_namespace);
  ChildrenInNamespace(ChildrenInNamespace&&) = default;
  ChildrenInNamespace& operator=(ChildrenInNamespace&&) = delete;
  ~ChildrenInNamespace();

 private:
  explicit ChildrenInNamespace(Fd own) : own_(std::move(own)) {}
  Fd own_;
};

}  // namespace flurm::exec

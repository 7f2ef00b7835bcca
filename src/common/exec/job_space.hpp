// exec/job_space.hpp — directories that a job has for itself on a node: a mount namespace in which /tmp and others are
// the job's own. (slurm 22.05 plugins/job_container/tmpfs; job_container.conf(5))
//
// <base>/<job>/.ns holds the namespace as long as it is mounted there, whoever lives in it; <base>/<job>/.<job> is what
// its directories show. The job's first step makes it, the node daemon removes it when the job is over.
//
// Users may be able to write <base>. An entry there that root does not own is never entered or removed.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "exec/fd.hpp"
#include "exec/step_launch.hpp"

namespace flurm::exec {

/// The job's namespace, made if it is not there; one of several steps that come at once makes it. `owner` gets the
/// directories. Blocks while the site's scripts run. Needs root.
/// Errors: node_setup_environment.
Result<Fd> open_job_space(const StepSpace& space, std::uint32_t job_id, const Identity& owner);

/// The file for nsenter --mount, or a directory that has it as "mnt".
std::string job_space_path(const std::string& base, std::uint32_t job_id, bool as_directory);
/// The job's namespace, if it has one.
Fd find_job_space(const std::string& base, std::uint32_t job_id);

/// Those that the job has beside its mount namespace.
struct ProcessNamespaces {
  Fd pid, user;
  pid_t init = 0;  ///< of `pid`
};
ProcessNamespaces find_process_namespaces(const std::string& base, std::uint32_t job_id);

/// While it lives, this thread sees the job's directories. Nothing happens where `space` is none.
class InJobSpace {
 public:
  explicit InJobSpace(int space);
  ~InJobSpace();
  InJobSpace(const InJobSpace&) = delete;
  InJobSpace& operator=(const InJobSpace&) = delete;

  /// There is a space, and it still sees the machine's directories.
  bool failed() const { return failed_; }

 private:
  Fd before_, directory_;  ///< what to come back to
  bool failed_ = false;
};

/// Nobody of the job is left: gives the namespace up and removes what is in its directories. Nothing there is no error.
/// Blocks; for a worker thread. Errors: io (something is left, and a later call tries again).
Result<void> remove_job_space(const std::string& base, std::uint32_t job_id);

bool has_job_space(const std::string& base, std::uint32_t job_id);
/// Jobs that have one.
std::vector<std::uint32_t> job_spaces(const std::string& base);

}  // namespace flurm::exec

// noded/jobs/container_commands.hpp — the commands of oci.conf for one task.
#pragma once
#include <string>
#include <vector>

#include "conf/other_conf.hpp"
#include "exec/step_launch.hpp"

namespace flurm::noded {

/// What the patterns of oci.conf stand for.
struct ContainerNames {
  const exec::StepLaunch& plan;
  std::string directory;  ///< of the step
  std::string bundle;     ///< the user's, if the runtime gets no copy of it; else empty
  std::string root;
  std::size_t task = 0;  ///< local ID
  std::vector<std::string> command;

  std::string task_directory() const;

  /// Errors, also of the next two: einval (an unknown pattern).
  Result<std::string> fill(const std::string& pattern) const;
};

/// One command for /bin/sh, which is the task: the container from its beginning to its end.
Result<std::string> container_run_command(const conf::OciConf& conf, const ContainerNames& names);
/// What kills and deletes a container that may still exist.
Result<std::string> container_cleanup_command(const conf::OciConf& conf, const ContainerNames& names);

}  // namespace flurm::noded

// noded/jobs/container_commands.hpp — the commands of oci.conf for one step.
#pragma once
#include <string>
#include <vector>

#include "conf/other_conf.hpp"
#include "exec/step_launch.hpp"

namespace flurm::noded {

/// What the patterns of oci.conf stand for.
struct ContainerNames {
  const exec::StepLaunch& plan;
  std::string directory, root;
  std::vector<std::string> command;

  /// Errors, also of the next two: einval (an unknown pattern).
  Result<std::string> fill(const std::string& pattern) const;
};

/// One command for /bin/sh, which is the task: the container from its beginning to its end.
Result<std::string> container_run_command(const conf::OciConf& conf, const ContainerNames& names);
/// What kills and deletes a container that may still exist.
Result<std::string> container_cleanup_command(const conf::OciConf& conf, const ContainerNames& names);

}  // namespace flurm::noded

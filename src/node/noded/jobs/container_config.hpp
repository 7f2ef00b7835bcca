// noded/jobs/container_config.hpp — from the config.json of a user's bundle to the one that runs a step.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace flurm::noded {

struct ContainerMount {
  std::string source, destination;
  bool read_only = false;
};

struct ContainerChanges {
  bool terminal = false;
  std::vector<ContainerMount> mounts;
  std::vector<std::string_view> disabled_hooks;
};

struct ContainerConfig {
  std::string tail;              ///< see exec::StepContainer
  std::string root;              ///< the directory of the container's files
  std::vector<std::string> env;  ///< of the bundle
};

/// `text`: any bytes. Errors: einval.
Result<ContainerConfig> container_config(std::string_view text, const std::string& bundle,
                                         const ContainerChanges& changes);

}  // namespace flurm::noded

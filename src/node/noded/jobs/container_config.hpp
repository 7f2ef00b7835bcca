// noded/jobs/container_config.hpp — from the config.json of a user's bundle to the one that runs a step.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace flurm::noded {

struct ContainerConfig {
  std::string text;                  ///< for the runtime
  std::string root;                  ///< the folder of the container's files
  std::vector<std::string> command;  ///< as it is called inside
};

/// `text`: any bytes. `is_script`: the command's first word is a batch script, which is mounted into the container.
/// Errors: einval.
Result<ContainerConfig> container_config(std::string_view text, const std::string& bundle,
                                         std::vector<std::string> command, const std::vector<std::string>& environment,
                                         bool is_script);

}  // namespace flurm::noded

// conf/node_scripts.hpp — prologs and epilogs of nodes that are named without a directory.
//
// They are found beside slurm.conf, and configless nodes receive them with it.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "conf/config.hpp"
#include "conf/lines.hpp"

namespace flurm::conf {

/// Those that a controller distributes.
inline std::vector<std::string> scripts_beside_conf(const Config& config) {
  std::vector<std::string> names;
  for (const std::string* setting : {&config.prolog, &config.epilog, &config.task_prolog, &config.task_epilog})
    for (const std::string_view name : split_list(*setting, "\n"))
      if (!name.contains('/')) names.emplace_back(name);
  return names;
}

/// Makes their paths absolute. `directory` ends with a slash.
inline void resolve_node_scripts(Config& config, const std::string& directory) {
  for (std::string* setting : {&config.prolog, &config.epilog, &config.task_prolog, &config.task_epilog}) {
    const std::string written = std::exchange(*setting, {});
    for (const std::string_view name : split_list(written, "\n"))
      setting->append(setting->empty() ? "" : "\n").append(name.starts_with('/') ? "" : directory).append(name);
  }
}

}  // namespace flurm::conf

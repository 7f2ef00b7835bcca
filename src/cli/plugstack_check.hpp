// cli/plugstack_check.hpp — `flurm config check` for plugstack.conf: whether its SPANK plugins load on this host.
#pragma once
#include <string>
#include <vector>

#include "conf/diagnostic.hpp"

namespace flurm::cli {

/// plugin_dir: PluginDir, or empty for its default. Without flurmspank on this host, it only looks for the files.
void check_plugstack(const std::string& file, const std::string& plugin_dir, std::vector<conf::Diagnostic>& out);

}  // namespace flurm::cli

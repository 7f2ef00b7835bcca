// cli/gpu.hpp — `flurm gpu list|drain|resume`, and `flurm nodes --check`.
#pragma once
#include <string>

namespace CLI {
class App;
}

namespace flurm::cli {

/// The command that runs stores its exit status in `status`.
void gpu_commands(CLI::App& app, int& status);

/// Returns the exit status.
int request_node_check(const std::string& local_dir, const std::string& node);

}  // namespace flurm::cli

// cli/reports.hpp — `flurm report` and its subcommands.
#pragma once

namespace CLI {
class App;
}

namespace flurm::cli {

/// The command that runs stores its exit status in `status`.
void report_commands(CLI::App& app, int& status);

}  // namespace flurm::cli

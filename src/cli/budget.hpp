// cli/budget.hpp — `flurm budget` and `flurm balance`. A controller reads the arguments and words the answer.
#pragma once

namespace CLI {
class App;
}

namespace flurm::cli {

/// The command that runs stores its exit status in `status`.
void budget_commands(CLI::App& app, int& status);
void balance_command(CLI::App& app, int& status);

}  // namespace flurm::cli

// cli/help.hpp — the text of --help, and the reply to a command that is missing or misspelt.
#pragma once
#include <optional>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): CLI11's
class App;
}

namespace flurm::cli {

/// Call it before commands are added. packaging/manual.py reads this layout.
void use_own_help(CLI::App& app);

/// Handles `flurm help`, and words that name no command. Returns the exit status if it has printed all there is to say.
std::optional<int> check_command(const CLI::App& app, const std::vector<std::string>& words);

}  // namespace flurm::cli

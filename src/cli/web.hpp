// cli/web.hpp — `flurm web`: a link that signs the user in to the web UI.
#pragma once
#include <optional>
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

struct WebCommand {
  std::string local_dir;
  unsigned valid_s = 300;
  bool signs_out = false;
  std::optional<std::string> user;  ///< whom to sign out instead of the caller: a name or a UID
};

Result<void> run_web_command(const WebCommand& command);

}  // namespace flurm::cli

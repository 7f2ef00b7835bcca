// cli/web.hpp — `flurm web`: a link that signs the user in to the web UI.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::cli {

struct WebCommand {
  std::string local_dir;
  unsigned valid_s = 300;
  bool signs_out = false;
};

Result<void> run_web_command(const WebCommand& command);

}  // namespace flurm::cli

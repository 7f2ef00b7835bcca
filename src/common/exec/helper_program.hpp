// exec/helper_program.hpp — finds a helper program of the daemons, in a build directory or an installation.
#pragma once
#include <unistd.h>

#include <string>

#include "exec/program.hpp"

namespace flurm::exec {

/// Empty if it is not installed.
inline std::string helper_program(std::string_view name) {
  const std::string own = exec::own_program();
  for (const char* relative : {"/", "/../sbin/"})
    if (std::string path = own.substr(0, own.rfind('/')).append(relative).append(name); access(path.c_str(), X_OK) == 0)
      return path;
  return {};
}

}  // namespace flurm::exec

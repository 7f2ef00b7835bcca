// noded/daemon.cpp — see daemon.hpp.
#include "noded/daemon.hpp"

#include "base/log.hpp"

namespace flurm::noded {

void log_problems(const std::vector<conf::Diagnostic>& problems) {
  for (const conf::Diagnostic& problem : problems) {
    log(problem.severity == conf::Severity::error ? Level::error : Level::warn, "noded.config",
        {{"problem", conf::to_string(problem)}});
  }
}

}  // namespace flurm::noded

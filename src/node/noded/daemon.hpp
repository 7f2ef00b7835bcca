// noded/daemon.hpp — what every program of this room does when it becomes a daemon.
#pragma once
#include <vector>

#include "conf/diagnostic.hpp"

namespace flurm::noded {

void log_problems(const std::vector<conf::Diagnostic>& problems);

}  // namespace flurm::noded

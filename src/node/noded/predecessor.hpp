// noded/predecessor.hpp — the flurmnd that a start with -b replaces.
#pragma once
#include <string>

namespace flurm::noded {

/// Terminates the process of `pid_file` if it has `lock_file` open, and waits up to 30 s for it to close that. Blocks.
void stop_predecessor(const std::string& pid_file, const std::string& lock_file);

}  // namespace flurm::noded

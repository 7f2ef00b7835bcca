// version/version.hpp — identifies the source from which a program was built.
#pragma once
#include <string_view>

namespace flurm {

/// For --version, e.g. "flurm 0.3.0 (commit 0123456789ab)".
std::string_view version_with_commit();

}  // namespace flurm

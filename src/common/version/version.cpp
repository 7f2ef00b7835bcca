// version/version.cpp — see version.hpp.
#include "version/version.hpp"

#include <flurm_commit.h>

namespace flurm {

std::string_view version_with_commit() { return "flurm " FLURM_VERSION " (commit " FLURM_COMMIT ")"; }

}  // namespace flurm

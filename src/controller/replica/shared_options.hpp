// replica/shared_options.hpp — what a controller keeps in StateSaveLocation, as its configuration decides.
#pragma once
#include <string>

#include "replica/membership.hpp"
#include "replicated_log/raft_log.hpp"

namespace flurm::ctld {

/// Everything but SharedOptions::reaches_other.
replog::SharedOptions shared_options(const std::string& state_save_location, const std::string& data_dir,
                                     const Membership& membership);

}  // namespace flurm::ctld

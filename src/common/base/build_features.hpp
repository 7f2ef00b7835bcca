// base/build_features.hpp — the features that can be left out at build time (cmake/features.cmake).
#pragma once
#include <cstdint>
#include <string>

namespace flurm {

enum class BuildFeature : std::uint8_t { hdf5, ipmi, kafka, lua, lua51, pmix, pam, sql_servers };

bool is_built_with(BuildFeature feature);

/// The error message for something that needs `feature`, in a build without it.
std::string missing_feature_message(BuildFeature feature);

}  // namespace flurm

// http_api/config_versions.hpp — the history of the configuration, without the files' text.
#pragma once
#include "http_api/json.hpp"
#include "state/cluster/config_history.hpp"

namespace flurm::api {

/// Why the history is empty.
inline constexpr const char* kNoConfigVersions =
    "the configuration has no versions before state format 22; see 'flurm versions'";

/// The newest first.
Report config_versions(const state::ConfigHistory& history);

}  // namespace flurm::api

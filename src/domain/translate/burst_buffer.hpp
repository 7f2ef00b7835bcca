// translate/burst_buffer.hpp — texts about burst buffers: directives, pools, what clients are shown.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "conf/config.hpp"
#include "state/cluster_state.hpp"
#include "wire/msg/burst_buffer.hpp"

namespace flurm::ctld {

/// The lines "#<directive> …" among the comments that a script begins with; those that end in a backslash are joined.
std::string buffer_directives(std::string_view script, std::string_view directive);
/// What "capacity=1GiB pool=fast" in them asks for. Errors, in words for the user: invalid_burst_buffer_request.
Result<model::BurstBuffer> buffer_asked(std::string_view directives, const std::vector<model::BufferPool>& pools);
/// The file that burst_buffer.lua is given for the job: its script; or its directives alone, where it has none or they
/// hold patterns such as %j.
std::string buffer_script(const model::Job& job);

/// The JSON of slurm_bb_pools; an empty text names none. Errors: einval.
Result<std::vector<model::BufferPool>> parse_buffer_pools(std::string_view text);
/// The NAME=value lines that slurm_bb_paths wrote.
std::vector<std::string> buffer_environment(std::string_view text);

/// scontrol show burst. `only_of`: the user whose buffers alone are shown.
wire::BurstBufferInfo burst_buffers_shown(const state::ClusterState& state, const conf::BurstBufferConf& conf,
                                          std::optional<std::uint32_t> only_of);

}  // namespace flurm::ctld

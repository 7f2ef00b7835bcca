// conf/plugin_files.hpp — helpers.conf and burst_buffer.conf, which are read with slurm.conf where it asks for them.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "conf/config.hpp"
#include "conf/diagnostic.hpp"

namespace flurm::conf {

inline bool has_burst_buffers(const Config& config) {
  return config.bb_type == "burst_buffer/lua" || config.bb_type == "lua";
}

/// What is wrong goes to `out`, and is left out.
HelpersConf parse_helpers_conf(std::string_view text, const std::string& file, const IncludeText& include,
                               std::vector<Diagnostic>& out);
BurstBufferConf parse_burst_buffer_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                        std::vector<Diagnostic>& out);

}  // namespace flurm::conf

// cli/lua_check.hpp — whether job_submit.lua may have been written for another Lua than the one that runs it.
#pragma once
#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "conf/lua_options.hpp"

namespace flurm::cli {

/// Looks at the plugin of the installed Slurm.
void check_lua_version(const conf::Config& config, const conf::LuaOptions& options, const conf::Report& report);

}  // namespace flurm::cli

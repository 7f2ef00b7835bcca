// cli/lua_check.hpp — checks the site's Lua scripts without running them.
#pragma once
#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "conf/lua_options.hpp"

namespace flurm::cli {

/// Compiles the file of `report` with the interpreter that the controller would use. A missing script or interpreter is
/// only a warning, because only controllers need them.
void check_lua_syntax(const conf::LuaOptions& options, const conf::Report& report);

/// Warns if the installed Slurm runs job_submit.lua with another version of Lua.
void check_lua_version(const conf::Config& config, const conf::LuaOptions& options, const conf::Report& report);

}  // namespace flurm::cli

// config_loader/lua_check.hpp — which Lua runs the site's scripts, and whether they compile. All of it blocks.
#pragma once
#include <string>

#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "conf/lua_options.hpp"

namespace flurm::site {

/// Without JobSubmitLuaVersion, takes the version that the installed Slurm links. It stays empty if that is unknown, or
/// is 5.1 in a build without Lua 5.1.
conf::LuaOptions with_lua_version(conf::LuaOptions options, const std::string& plugin_dir);

/// Compiles the file of `report` without running it.
void check_lua_script(const conf::LuaOptions& options, const conf::Report& report);
/// The same for each script in `folder` that `config` uses.
void check_lua_scripts(const conf::Config& config, const conf::LuaOptions& options, const std::string& folder,
                       std::vector<conf::Diagnostic>& out);

}  // namespace flurm::site

// cli/lua_check.cpp — see lua_check.hpp.
#include "cli/lua_check.hpp"

#include <cerrno>
#include <cstring>

#include "cli/helper_program.hpp"
#include "conf/lines.hpp"
#include "exec/fd.hpp"
#include "exec/spawn.hpp"

namespace flurm::cli {

void check_lua_syntax(const conf::LuaOptions& options, const conf::Report& report) {
  const std::string script(report.file);
  if (access(script.c_str(), R_OK) != 0)
    return report.warning("", fmt::format("cannot be read, but every controller needs it: {}", std::strerror(errno)));
  const char* name = options.version == "5.1" && !script.ends_with("burst_buffer.lua") ? "flurmlua51" : "flurmlua";
  const std::string program = helper_program(name);
  if (program.empty()) return report.warning("", fmt::format("is not checked, because {} is not installed here", name));
  const auto result = exec::try_program(program, {"--check", script}, exec::environment_and({}));
  if (!result) return report.warning("", "is not checked: " + result.error().text);
  if (*result != "ok") report.error("", "does not compile: " + *result);
}

void check_lua_version(const conf::Config& config, const conf::LuaOptions& options, const conf::Report& report) {
  constexpr std::size_t kPluginBytesMax = std::size_t{16} << 20;
  if (!config.job_submit_plugins.contains("lua") || !options.version.empty()) return;
  const std::string directories = config.plugindir.empty() ? "/usr/lib/*/slurm*:/usr/lib64/slurm" : config.plugindir;
  for (const std::string_view directory : conf::split_list(directories, ":"))
    for (const std::string& path : exec::matching_paths(std::string(directory) + "/job_submit_lua.so"))
      if (exec::read_file(path, kPluginBytesMax).value_or("").contains("liblua5.1.so"))
        return report.warning("JobSubmitPlugins",
                              "the installed Slurm runs job_submit.lua with Lua 5.1; set JobSubmitLuaVersion=5.1 in "
                              "flurm.conf to do the same, or JobSubmitLuaVersion=compatible to keep the default");
}

}  // namespace flurm::cli

// config_loader/lua_check.cpp — see lua_check.hpp.
#include "config_loader/lua_check.hpp"

#include <algorithm>

#include "base/build_features.hpp"
#include "conf/lines.hpp"
#include "conf/plugin_files.hpp"
#include "exec/fd.hpp"
#include "exec/helper_program.hpp"
#include "exec/spawn.hpp"

namespace flurm::site {
namespace {

bool calls_os_execute(std::string_view script) {
  return std::ranges::any_of(conf::split_list(script, "\n"),
                             [](std::string_view line) { return line.find("os.execute") < line.find("--"); });
}

}  // namespace

conf::LuaOptions with_lua_version(conf::LuaOptions options, const std::string& plugin_dir) {
  constexpr std::size_t kPluginBytesMax = std::size_t{16} << 20;
  if (!options.version.empty()) return options;
  const std::string directories =
      plugin_dir.empty() ? "/usr/lib/*/slurm*:/usr/lib64/slurm:/usr/local/lib/slurm" : plugin_dir;
  for (const std::string_view directory : conf::split_list(directories, ":"))
    for (const std::string& path : exec::matching_paths(std::string(directory) + "/job_submit_lua.so")) {
      const std::string plugin = exec::read_file(path, kPluginBytesMax).value_or("");
      const auto links = [&](std::string_view version) {
        return plugin.contains(fmt::format("liblua{}.so", version)) ||
               plugin.contains(fmt::format("liblua-{}.so", version));
      };
      if (links("5.1")) {
        if (is_built_with(BuildFeature::lua51)) options.version = "5.1";
        return options;
      }
      if (links("5.2") || links("5.3") || links("5.4")) {
        options.version = "compatible";
        return options;
      }
    }
  return options;
}

void check_lua_script(const conf::LuaOptions& options, const conf::Report& report) {
  const std::string script(report.file);
  const auto text = exec::read_file(script, conf::kConfTextMax);
  if (!text) return report.critical("", "cannot be read, but every controller needs it: " + text.error().text);
  const bool has_dialect = !script.ends_with("burst_buffer.lua");
  if (script.ends_with("job_submit.lua") && options.version.empty() && calls_os_execute(*text))
    report.critical("",
                    "calls os.execute(), whose result differs between versions of Lua; set JobSubmitLuaVersion in "
                    "flurm.conf to the version that the script was written for");
  const char* name = options.version == "5.1" && has_dialect ? "flurmlua51" : "flurmlua";
  const std::string program = exec::helper_program(name);
  if (program.empty()) return report.warning("", fmt::format("is not checked, because {} is not installed here", name));
  const auto result = exec::try_program(program, {"--check", script}, exec::environment_and({}));
  if (!result) return report.warning("", "is not checked: " + result.error().text);
  if (*result != "ok")
    report.critical("", fmt::format("does not compile{}: {}",
                                    options.version == "5.1" && has_dialect ? " with Lua 5.1" : "", *result));
}

void check_lua_scripts(const conf::Config& config, const conf::LuaOptions& options, const std::string& folder,
                       std::vector<conf::Diagnostic>& out) {
  if (conf::has_option(config.job_submit_plugins, "lua") ||
      conf::has_option(config.job_submit_plugins, "job_submit/lua"))
    check_lua_script(options, {out, folder + "job_submit.lua", 0});
  if (config.job_comp_type == "jobcomp/lua") check_lua_script(options, {out, folder + "jobcomp.lua", 0});
  if (conf::has_burst_buffers(config)) check_lua_script(options, {out, folder + "burst_buffer.lua", 0});
}

}  // namespace flurm::site

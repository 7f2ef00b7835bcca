// cli/plugstack_check.cpp — see plugstack_check.hpp.
#include "cli/plugstack_check.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <set>

#include "exec/helper_program.hpp"
#include "exec/plugstack.hpp"
#include "exec/program.hpp"

namespace flurm::cli {
namespace {

/// As spank::check_plugin(), in a process of its own.
Result<std::string> try_plugin(const std::string& path) {
  if (access(path.c_str(), R_OK) != 0) return fail(exec::kPluginFailed, "{}", std::strerror(errno));
  const std::string loader = exec::helper_program("flurmspank");
  if (loader.empty()) return "";
  FLURM_TRY(const std::string line, exec::try_program(loader, {"check", path}, exec::plugin_environment()));
  std::string detail = line.substr(line.find(' ') + 1);
  while (detail.starts_with(path + ": ")) detail.erase(0, path.size() + 2);
  if (!line.starts_with("loaded ")) return fail(exec::kPluginFailed, "{}", detail);
  return detail;
}

}  // namespace

void check_plugstack(const std::string& file, const std::string& plugin_dir, std::vector<conf::Diagnostic>& out) {
  std::vector<std::string> problems;
  const auto entries = exec::read_plugstack(file, problems);
  if (!entries) return conf::Report{out, file, 0}.error("", entries.error().text);
  for (const std::string& problem : problems) conf::Report{out, file, 0}.critical("", problem);
  const std::string directories = plugin_dir.empty() ? exec::default_plugin_dir() : plugin_dir;
  std::set<std::string> seen;
  for (const exec::PlugstackEntry& entry : *entries) {
    const std::string path = exec::find_plugin(entry.plugin, directories);
    const auto undefined = [&]() -> Result<std::string> {
      if (path.empty()) return fail(exec::kPluginFailed, "not found in PluginDir {}", directories);
      if (!seen.insert(path).second) return fail(exec::kPluginFailed, "listed twice");
      return try_plugin(path);
    }();
    const conf::Report report{out, entry.file, entry.line};
    if (!undefined && entry.required)
      report.error(entry.plugin, "cannot be loaded: " + undefined.error().text);
    else if (!undefined)
      report.warning(entry.plugin, "cannot be loaded, and is skipped: " + undefined.error().text);
    else if (!undefined->empty())
      report.warning(entry.plugin, *undefined + "; a step fails if the plugin calls it on a node");
  }
}

}  // namespace flurm::cli

// exec/plugstack.cpp — see plugstack.hpp.
#include "exec/plugstack.hpp"

#include <unistd.h>

#include <sstream>

#include "exec/environment.hpp"
#include "exec/fd.hpp"
#include "exec/program.hpp"
#include "exec/spawn.hpp"
#include "fmt/format.h"

namespace flurm::exec {
namespace {

constexpr std::size_t kFileMax = 1u << 20;
constexpr int kIncludesMax = 16;  // one within the other

Result<void> read_into(std::vector<PlugstackEntry>& entries, const std::string& path, int depth,
                       std::vector<std::string>& problems) {
  if (depth > kIncludesMax)
    return fail(Errc::corrupt, "{}: includes are nested too deeply; check for an include loop", path);
  if (access(path.c_str(), F_OK) != 0) return {};
  FLURM_TRY(const std::string text, read_file(path, kFileMax));
  std::istringstream lines(text.starts_with("\xef\xbb\xbf") ? text.substr(3) : text);
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    if (const std::size_t at = line.find('\r'); at != std::string::npos && at + 1 < line.size())
      problems.push_back(fmt::format("{}:{}: a carriage return alone does not end a line", path, number));
    line.resize(std::min(line.find('#'), line.size()));
    if (line.contains("\xc2\xa0"))
      problems.push_back(fmt::format("{}:{}: a no-break space (U+00A0) does not separate words", path, number));
    std::istringstream words(line);
    std::string kind, what;
    if (!(words >> kind)) continue;
    words >> what;
    const bool known = kind == "required" || kind == "optional" || kind == "include";
    if (!known || what.empty()) {
      problems.push_back(fmt::format("{}:{}: cannot parse line: {}", path, number, line));
      continue;
    }
    if (kind == "include") {
      const bool relative = !what.starts_with('/');
      const std::string pattern = relative ? path.substr(0, path.rfind('/') + 1) + what : what;
      for (const std::string& file : matching_paths(pattern))
        FLURM_TRY_VOID(read_into(entries, file, depth + 1, problems));
      continue;
    }
    PlugstackEntry& entry = entries.emplace_back();
    entry.required = kind == "required";
    entry.plugin = what;
    entry.file = path;
    entry.line = number;
    for (std::string argument; words >> argument;) entry.arguments.push_back(argument);
  }
  return {};
}

}  // namespace

Result<std::vector<PlugstackEntry>> read_plugstack(const std::string& path, std::vector<std::string>& problems) {
  std::vector<PlugstackEntry> entries;
  FLURM_TRY_VOID(read_into(entries, path, 0, problems));
  return entries;
}

std::vector<std::string> plugin_environment() {
  Environment env(environment_and({}));
  env.set_default("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
  env.unset("FLURM_COOKIE");
  return std::move(env).take_entries();
}

std::string default_plugin_dir() {
  constexpr const char* kOfSourceBuild = "/usr/local/lib/slurm";
  std::string found;
  for (const char* pattern : {"/usr/lib/*-linux-*/slurm-wlm", "/usr/lib/*-linux-*/slurm", "/usr/lib64/slurm",
                              "/usr/lib/slurm", kOfSourceBuild})
    for (const std::string& directory : matching_paths(pattern))
      if (access(directory.c_str(), F_OK) == 0) found += (found.empty() ? "" : ":") + directory;
  return found.empty() ? kOfSourceBuild : found;
}

std::string find_plugin(const std::string& plugin, const std::string& plugin_dir) {
  if (plugin.starts_with('/')) return plugin;
  std::istringstream directories(plugin_dir);
  for (std::string directory; std::getline(directories, directory, ':');) {
    const std::string path = fmt::format("{}/{}", directory, plugin);
    if (!directory.empty() && access(path.c_str(), R_OK) == 0) return path;
  }
  return {};
}

}  // namespace flurm::exec

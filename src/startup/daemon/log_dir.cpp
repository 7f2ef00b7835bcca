// daemon/log_dir.cpp — see log_dir.hpp.
#include "daemon/log_dir.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "conf/flurm_conf.hpp"

namespace flurm::daemon {

std::string default_log_file(const std::string& conf_file, const std::string& name) {
  constexpr const char* kVariable = "FLURM_LOG_DIR";
  const std::string path = (std::filesystem::path(conf_file).parent_path() / "flurm.conf").string();
  std::string text;
  if (std::ifstream in(path); in) text.assign(std::istreambuf_iterator<char>(in), {});
  conf::Environment environment;
  if (const char* value = std::getenv(kVariable)) environment[kVariable] = value;
  std::vector<conf::Diagnostic> problems;
  const auto no_include = [](const std::string& file) -> Result<std::string> { return fail(Errc::io, "{}", file); };
  const auto conf = conf::parse_flurm_conf(text, path, no_include, environment, problems);
  return conf && !conf->log_dir.empty() ? conf->log_dir + "/" + name + ".log" : "";
}

}  // namespace flurm::daemon

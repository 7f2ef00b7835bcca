// ctld/config_files.cpp — see config_files.hpp.
#include "ctld/config_files.hpp"

#include <filesystem>

#include "base/log.hpp"
#include "conf/topology.hpp"
#include "config_loader/enforcement.hpp"

namespace flurm::ctld {

void log_diagnostics(const std::vector<conf::Diagnostic>& diagnostics) {
  for (const conf::Diagnostic& each : diagnostics) {
    // Leaving a key out is no fault, and such a site's start is as silent as Slurm's.
    const bool of_default = each.line == 0 && (each.key == "SelectType" || each.key == "PriorityType");
    const Level level = each.severity == conf::Severity::error ? Level::error : of_default ? Level::verbose : Level::warn;
    log(level, "conf.problem", {{"what", conf::to_string(each)}});
  }
}

Result<std::vector<model::Topology>> read_topologies(const conf::Config& config,
                                                     const std::map<std::string, std::string>& files) {
  const auto text = [&](const char* name) {
    const auto found = files.find(name);
    return found == files.end() ? nullptr : &found->second;
  };
  std::vector<conf::Diagnostic> problems;
  auto topologies = conf::read_topologies(config, text("topology.yaml"), text("topology.conf"), problems);
  log_diagnostics(problems);
  return topologies;
}

Result<LoadedConfig> reload_files(const std::string& config_file, conf::FlurmConf& in_effect) {
  FLURM_TRY(LoadedConfig loaded, load_config(config_file));
  const Result<void> good =
      loaded.config ? site::check_reconfiguration(loaded, in_effect) : fail(Errc::einval, "slurm.conf has errors");
  log_diagnostics(loaded.diagnostics);
  if (!good) return fail(Errc::einval, "{}; the previous configuration remains in effect", good.error().text);
  std::vector<conf::Diagnostic> logged_above;
  const auto own = site::read_flurm_conf(std::filesystem::path(config_file).replace_filename("flurm.conf"), logged_above);
  if (own && (own->backfill != in_effect.backfill || own->retry_rules != in_effect.retry_rules ||
              own->recovery_policy != in_effect.recovery_policy))
    log(Level::warn, "ctld.restart_needed", {{"settings", "the policies in flurm.conf"}});
  return loaded;
}

}  // namespace flurm::ctld

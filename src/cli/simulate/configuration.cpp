// cli/simulate/configuration.cpp — see configuration.hpp.
#include "cli/simulate/configuration.hpp"

#include <unistd.h>
#include <algorithm>
#include <filesystem>

#include "cli/backup.hpp"
#include "cli/control.hpp"
#include "conf/support.hpp"
#include "conf/topology.hpp"
#include "config_loader/files.hpp"
#include "fmt/format.h"
#include "io/clock.hpp"
#include "replicated_log/backup.hpp"

namespace flurm::cli {
namespace {

using Diagnostics = std::vector<conf::Diagnostic>;

std::optional<std::string> companion_text(const ScenarioFiles& files, const char* name, Diagnostics& out) {
  if (files.stored) {
    const std::string* text = files.stored->text(name);
    if (!text) return std::nullopt;
    return conf::includes_in_place(*text, files.stored->directory + name, site::reader_of(*files.stored));
  }
  for (const std::string& slurm_conf : {files.path, files.fallback}) {
    const std::string path = std::filesystem::path(slurm_conf).replace_filename(name);
    if (slurm_conf.empty() || access(path.c_str(), F_OK) != 0) continue;
    if (const auto text = read_conf(path)) return conf::includes_in_place(*text, path, read_conf);
    conf::Report{out, path, 0}.warning("", "cannot be read, so its settings are ignored");
  }
  return std::nullopt;
}

bool is_of_flurm_conf(const std::string& setting) {
  const std::string name = conf::lower(setting.substr(0, setting.find('=')));
  return setting.contains('=') &&
         (name.starts_with("backfill") ||
          conf::has_option("badnodes,defaultqoslist,nodecheck,retrydefault,retrymax,shardplacement", name));
}

std::string as_line(std::string setting) {
  if (is_of_flurm_conf(setting) && !setting.contains('"')) setting.insert(setting.find('=') + 1, 1, '"') += '"';
  return setting;
}

/// In a file, an unknown or unimplemented setting is a warning. Here it would make the comparison meaningless.
Result<void> check_setting(const std::string& setting, bool is_flurms) {
  Diagnostics problems;
  const conf::Lines read = conf::read_lines(setting, "--set", read_conf, problems);
  if (is_flurms)
    std::ignore = conf::parse_flurm_conf(setting, "--set", read_conf, {}, problems);
  else
    conf::check_support("slurm.conf", read.lines, problems);
  if (!problems.empty()) return fail(Errc::einval, "--set {}: {}", setting, problems.front().message);
  return {};
}

/// A Slurm site could otherwise conclude that they make no difference in Slurm either.
void note_unused_options(const std::string& text, const std::string& path, workload::Notes& notes) {
  Diagnostics reported_later;
  const conf::Lines read = conf::read_lines(text, path, read_conf, reported_later);
  std::vector<std::string> names;
  for (const conf::UsedSetting& used : conf::settings_in("slurm.conf", read.lines))
    if (used.setting.within == "SchedulerParameters" && used.setting.state == conf::Setting::State::not_needed)
      names.push_back(used.setting.name);
  if (!names.empty())
    notes.push_back(fmt::format("These options tune Slurm's scheduler, but not FLURM's: {}.", fmt::join(names, ", ")));
}

Result<void> load_companions(const ScenarioFiles& files, const std::string& policy_lines, simulator::Scenario& scenario,
                             Diagnostics& out) {
  const auto yaml = companion_text(files, "topology.yaml", out), tree = companion_text(files, "topology.conf", out);
  FLURM_TRY(scenario.topologies,
            conf::read_topologies(*scenario.config, yaml ? &*yaml : nullptr, tree ? &*tree : nullptr, out));
  FLURM_TRY(scenario.gres,
            conf::parse_gres_conf(companion_text(files, "gres.conf", out).value_or(""), "gres.conf", read_conf, out));
  const std::string text = companion_text(files, "flurm.conf", out).value_or("") + policy_lines;
  FLURM_TRY(const conf::FlurmConf flurm_conf, conf::parse_flurm_conf(text, "flurm.conf", read_conf, {}, out));
  scenario.policy = flurm_conf.backfill;
  scenario.recovery_policy = flurm_conf.recovery_policy;
  scenario.retry_rules = flurm_conf.retry_rules;
  scenario.default_qos_list = flurm_conf.default_qos_list;
  return {};
}

}  // namespace

Result<simulator::Scenario> load_scenario(const ScenarioFiles& files, workload::Notes& warnings) {
  std::string text = files.text, policy_lines;
  for (const std::string& given : files.settings) {
    const bool is_flurms = is_of_flurm_conf(given);
    const std::string setting = as_line(given);
    if (conf::lower(setting).starts_with("idlegpus")) return fail(Errc::einval, "--set: IdleGpus is not simulated");
    FLURM_TRY_VOID(check_setting(setting, is_flurms));
    (is_flurms ? policy_lines : text) += "\n" + setting;
  }
  if (!files.stored) note_unused_options(text, files.path, warnings);
  site::LoadedConfig loaded =
      files.stored ? site::load_stored(*files.stored) : site::load_config_text(std::move(text), files.path);
  simulator::Scenario scenario{.config = loaded.config, .zone = kLocalZone};
  if (loaded.config) {
    FLURM_TRY_VOID(load_companions(files, policy_lines, scenario, loaded.diagnostics));
  }
  // What only a daemon would have to implement makes no difference to a simulation.
  for (conf::Diagnostic& each : loaded.diagnostics)
    if (!each.waiver.empty() && !each.message.contains("is unknown")) conf::downgrade(each, "not simulated");
  std::string errors;
  for (const conf::Diagnostic& each : loaded.diagnostics) {
    if (each.severity == conf::Severity::error)
      errors += "\n" + conf::to_string(each);
    else if (files.settings.empty() || !each.message.contains("set more than once"))
      warnings.push_back(conf::to_string(each));
  }
  if (!loaded.config || !errors.empty())
    return fail(Errc::einval, "{}{} has errors:{}", files.path, files.settings.empty() ? "" : " with --set", errors);
  return scenario;
}

std::vector<conf::Line> scenario_lines(const ScenarioFiles& files) {
  Diagnostics reported;
  std::vector<conf::Line> lines = conf::read_lines(files.text, files.path, read_conf, reported).lines;
  const std::string own = companion_text(files, "flurm.conf", reported).value_or("");
  for (conf::Line& line : conf::read_lines(own, "flurm.conf", read_conf, reported).lines)
    if (is_of_flurm_conf(line.pairs.front().key + "=")) lines.push_back(std::move(line));
  for (const std::string& setting : files.settings)
    for (conf::Line& line : conf::read_lines(as_line(setting), "--set", read_conf, reported).lines) {
      std::erase_if(lines,
                    [&](const auto& old) { return conf::same_word(old.pairs.front().key, line.pairs.front().key); });
      lines.push_back(std::move(line));
    }
  return lines;
}

Result<LiveCluster> fetch_live_cluster(const std::string& local_dir) {
  FLURM_TRY(const Site site, find_site(local_dir));
  FLURM_TRY(const std::string bytes, order(site, "/api/backup", {}, kBackupMax));
  FLURM_TRY(const replog::Backup backup, replog::open_backup(bytes));
  LiveCluster live;
  FLURM_TRY(live.state, state::load(backup.state));
  FLURM_TRY(live.slurm_conf, order(site, "/api/slurm-conf", {}, conf::kConfTextMax));
  live.state.now = std::max(live.state.now, io::now());
  return live;
}

}  // namespace flurm::cli

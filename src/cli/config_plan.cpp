// cli/config_plan.cpp — see config_plan.hpp.
#include "cli/config_plan.hpp"

#include <unistd.h>

#include <nlohmann/json.hpp>

#include "cli/affected_jobs.hpp"
#include "cli/simulate/configuration.hpp"
#include "cli/simulate/document.hpp"
#include "cli/simulate/input.hpp"
#include "conf/restart_settings.hpp"
#include "config_loader/files.hpp"
#include "simulator/job_impact.hpp"
#include "simulator/setting_changes.hpp"
#include "translate/partition_qos.hpp"

namespace flurm::cli {
namespace {

struct ConfigPlan {
  std::vector<simulator::SettingChange> settings;
  simulator::JobImpact jobs;
  workload::Notes warnings;

  bool affects_jobs() const { return !jobs.running.empty() || !jobs.blocked.empty(); }
};

Result<void> check_restarts(const conf::Config* in_force, const conf::Config& next, workload::Notes& warnings) {
  if (!in_force) {
    warnings.emplace_back("Not checked: whether a changed setting needs a restart.");
    return {};
  }
  const conf::Config& current = *in_force;
  if (conf::changes_identity(current, next))
    return fail(Errc::einval, "'scontrol reconfigure' refuses a new ClusterName or SlurmUser; restart all daemons");
  for (const auto& [reader, daemons] :
       {std::pair{conf::Reader::controller, "controllers"}, {conf::Reader::node, "node daemons"}})
    if (const std::string names = conf::settings_needing_restart(current, next, reader); !names.empty())
      warnings.push_back(fmt::format("Restart the {} to apply {}.", daemons, names));
  return {};
}

std::vector<conf::Line> lines_of(const model::ConfigFiles& files, const std::string& name) {
  std::vector<conf::Diagnostic> reported;
  const std::string* text = files.text(name);
  return conf::read_lines(text ? *text : "", files.directory + name, site::reader_of(files), reported).lines;
}

/// The settings of flurm.conf, and the other files as wholes.
void add_file_changes(const model::ConfigFiles& before, const model::ConfigFiles& after, ConfigPlan& plan) {
  for (auto& change : simulator::changed_lines(lines_of(before, "flurm.conf"), lines_of(after, "flurm.conf"))) {
    change.scope = "flurm.conf";
    plan.settings.push_back(std::move(change));
  }
  std::vector<conf::Diagnostic> reported;
  const auto old = site::cluster_settings(before, reported), next = site::cluster_settings(after, reported);
  if (old && next &&
      (next->audit_retention_s < old->audit_retention_s || next->audit_max_size_mib < old->audit_max_size_mib))
    plan.warnings.emplace_back("Audit records beyond the lower limit are deleted. A rollback does not restore them.");
  for (const std::string& name : model::differing_names(before.texts, after.texts))
    if (name != "slurm.conf" && name != "flurm.conf")
      plan.settings.push_back({name, "", before.text(name) ? "file" : "", after.text(name) ? "file" : ""});
}

/// `files` and `texts` are the same configuration.
Result<ConfigPlan> make_plan(const ScenarioFiles& files, const model::ConfigFiles& texts, const LiveCluster& live) {
  ConfigPlan plan;
  FLURM_TRY(const simulator::Scenario scenario, load_scenario(files, plan.warnings));
  if (live.state.books_version != 0) {
    FLURM_TRY_VOID(ctld::check_accounting_names(*scenario.config, scenario.default_qos_list, *live.state.books));
  }
  const state::ConfigVersion* version = live.state.configuration.in_force();
  const site::LoadedConfig current =
      version ? site::load_stored(version->files) : site::load_config_text(live.slurm_conf, files.fallback);
  FLURM_TRY_VOID(check_restarts(current.config.get(), *scenario.config, plan.warnings));
  state::ClusterState after = live.state;
  FLURM_TRY_VOID(simulator::reconfigure(after, scenario));
  plan.settings = simulator::changed_lines(lines_of(current.texts, "slurm.conf"), lines_of(texts, "slurm.conf"));
  std::ranges::move(simulator::changed_entities(live.state, after), std::back_inserter(plan.settings));
  if (version) add_file_changes(version->files, texts, plan);
  plan.jobs = simulator::job_impact(live.state, after);
  return plan;
}

Result<ConfigPlan> plan_of_slurm_conf(const PlanOptions& options) {
  ScenarioFiles files;
  FLURM_TRY(files.fallback, slurm_conf_path(options.local_dir));
  files.path = options.file.empty() ? files.fallback : options.file;
  FLURM_TRY(files.text, read_input(files.path));
  workload::Notes repeated;
  FLURM_TRY_VOID(load_scenario(files, repeated));  // its errors need no cluster
  const auto directory_of = [](const std::string& path) { return path.substr(0, path.rfind('/') + 1); };
  const auto or_installed = [&](const std::string& path) {
    const std::string own = directory_of(files.path);
    const bool is_missing = path.starts_with(own) && access(path.c_str(), F_OK) != 0;
    return is_missing ? directory_of(files.fallback) + path.substr(own.size()) : path;
  };
  const site::LoadedConfig loaded = site::load_config_text(files.text, files.path, {.locate = or_installed});
  FLURM_TRY(const LiveCluster live, fetch_live_cluster(options.local_dir));
  return make_plan(files, loaded.texts, live);
}

std::string plan_text(const ConfigPlan& plan) {
  Section settings{.title = "Settings that change"};
  const auto shown = [](const std::string& value) { return value.empty() ? "(not set)" : value; };
  const auto fate = [](const std::string& before, const std::string& after) {
    if (after.empty()) return "removed";
    return before.empty() ? "added" : "changed";
  };
  for (const auto& [scope, key, before, after] : plan.settings)
    settings.remarks.push_back(key.empty() ? fmt::format("{}: {}", scope, fate(before, after))
                                           : fmt::format("{}{}{}: {} -> {}", scope, scope.empty() ? "" : " ", key,
                                                         shown(before), shown(after)));
  if (plan.settings.empty()) settings.remarks.emplace_back("none");
  std::vector<Section> sections = impact_sections(plan.jobs);
  sections.insert(sections.begin(), std::move(settings));
  sections.push_back({.title = "Warnings", .remarks = plan.warnings});
  return as_text(sections) +
         (plan.affects_jobs() ? "" : "\nNo running job is affected, and no pending job becomes unable to run.\n");
}

std::string plan_json(const ConfigPlan& plan) {
  using nlohmann::json;
  json out = impact_json(plan.jobs);
  out["settings"] = json::array();
  out["warnings"] = plan.warnings;
  for (const auto& [scope, key, before, after] : plan.settings)
    out["settings"].push_back({{"scope", scope}, {"key", key}, {"before", before}, {"after", after}});
  return out.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace

Result<bool> config_plan(const PlanOptions& options) {
  FLURM_TRY(const ConfigPlan plan, plan_of_slurm_conf(options));
  FLURM_TRY_VOID(print_output(options.json ? plan_json(plan) : plan_text(plan)));
  return plan.affects_jobs();
}

Result<std::string> plan_of_files(const model::ConfigFiles& files, const std::string& local_dir) {
  FLURM_TRY(const LiveCluster live, fetch_live_cluster(local_dir));
  FLURM_TRY(const ConfigPlan plan, make_plan({.path = files.directory + "slurm.conf", .stored = &files}, files, live));
  return plan_text(plan);
}

}  // namespace flurm::cli

// cli/config_plan.cpp — see config_plan.hpp.
#include "cli/config_plan.hpp"

#include <nlohmann/json.hpp>

#include "cli/simulate/configuration.hpp"
#include "cli/simulate/document.hpp"
#include "cli/simulate/input.hpp"
#include "conf/restart_settings.hpp"
#include "simulator/job_impact.hpp"
#include "simulator/setting_changes.hpp"
#include "translate/partition_qos.hpp"

namespace flurm::cli {
namespace {

using simulator::AffectedJob;

struct ConfigPlan {
  std::vector<simulator::SettingChange> settings;
  simulator::JobImpact jobs;
  workload::Notes warnings;

  bool affects_jobs() const { return !jobs.running.empty() || !jobs.blocked.empty(); }
};

/// `loaded` has the controller's slurm.conf, which may no longer fit the files beside it.
Result<void> check_restarts(const ScenarioFiles& loaded, const conf::Config& next, workload::Notes& warnings) {
  workload::Notes ignored;
  const Result<simulator::Scenario> before = load_scenario(loaded, ignored);
  if (!before) {
    warnings.emplace_back("Not checked: whether a changed setting needs a restart.");
    return {};
  }
  const conf::Config& current = *before->config;
  if (conf::changes_identity(current, next))
    return fail(Errc::einval, "'scontrol reconfigure' refuses a new ClusterName or SlurmUser; restart all daemons");
  for (const auto& [reader, daemons] :
       {std::pair{conf::Reader::controller, "controllers"}, {conf::Reader::node, "node daemons"}})
    if (const std::string names = conf::settings_needing_restart(current, next, reader); !names.empty())
      warnings.push_back(fmt::format("Restart the {} to apply {}.", daemons, names));
  return {};
}

Result<ConfigPlan> make_plan(const PlanOptions& options) {
  ScenarioFiles files;
  FLURM_TRY(files.fallback, slurm_conf_path(options.local_dir));
  files.path = options.file.empty() ? files.fallback : options.file;
  FLURM_TRY(files.text, read_input(files.path));
  ConfigPlan plan;
  FLURM_TRY(const simulator::Scenario scenario, load_scenario(files, plan.warnings));
  FLURM_TRY(const LiveCluster live, fetch_live_cluster(options.local_dir));
  if (live.state.books_version != 0) {
    FLURM_TRY_VOID(ctld::check_partition_qos(*scenario.config, *live.state.books));
  }
  ScenarioFiles loaded = files;
  loaded.path = files.fallback;
  loaded.text = live.slurm_conf;
  FLURM_TRY_VOID(check_restarts(loaded, *scenario.config, plan.warnings));
  state::ClusterState after = live.state;
  FLURM_TRY_VOID(simulator::reconfigure(after, scenario));
  std::vector<conf::Diagnostic> reported;
  plan.settings = simulator::changed_lines(conf::read_lines(live.slurm_conf, files.fallback, read_conf, reported).lines,
                                           conf::read_lines(files.text, files.path, read_conf, reported).lines);
  std::ranges::move(simulator::changed_entities(live.state, after), std::back_inserter(plan.settings));
  plan.jobs = simulator::job_impact(live.state, after);
  return plan;
}

Section affected_section(const char* title, const char* column, const std::vector<AffectedJob>& jobs) {
  constexpr std::size_t kRowsMax = 50;
  Section out{
      .title = fmt::format("{} ({})", title, jobs.size()), .rows = {{"job", "user", column}}, .text_columns = 3};
  for (const AffectedJob& job : std::span(jobs).first(std::min(jobs.size(), kRowsMax)))
    out.rows.push_back({job.id, job.user, job.effect});
  if (jobs.size() > kRowsMax) out.remarks.push_back(fmt::format("{} more; --json lists all.", jobs.size() - kRowsMax));
  return out;
}

std::string plan_text(const ConfigPlan& plan) {
  Section settings{.title = "Settings that change"};
  const auto shown = [](const std::string& value) { return value.empty() ? "(not set)" : value; };
  for (const auto& [scope, key, before, after] : plan.settings)
    settings.remarks.push_back(key.empty() ? fmt::format("{}: {}", scope, after.empty() ? "removed" : "added")
                                           : fmt::format("{}{}{}: {} -> {}", scope, scope.empty() ? "" : " ", key,
                                                         shown(before), shown(after)));
  if (plan.settings.empty()) settings.remarks.emplace_back("none");
  const std::string text =
      as_text({settings,
               affected_section("Running jobs that are affected", "effect", plan.jobs.running),
               affected_section("Pending jobs that could never run", "reason", plan.jobs.blocked),
               affected_section("Pending jobs that become able to run", "current obstacle", plan.jobs.unblocked),
               {.title = "Warnings", .remarks = plan.warnings}});
  return text +
         (plan.affects_jobs() ? "" : "\nNo running job is affected, and no pending job becomes unable to run.\n");
}

std::string plan_json(const ConfigPlan& plan) {
  using nlohmann::json;
  const auto list = [](const std::vector<AffectedJob>& jobs) {
    json entries = json::array();
    for (const AffectedJob& job : jobs)
      entries.push_back({{"job", job.id}, {"user", job.user}, {"effect", job.effect}});
    return entries;
  };
  json out = {{"settings", json::array()},
              {"running", list(plan.jobs.running)},
              {"blocked", list(plan.jobs.blocked)},
              {"unblocked", list(plan.jobs.unblocked)},
              {"warnings", plan.warnings}};
  for (const auto& [scope, key, before, after] : plan.settings)
    out["settings"].push_back({{"scope", scope}, {"key", key}, {"before", before}, {"after", after}});
  return out.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace

Result<bool> config_plan(const PlanOptions& options) {
  FLURM_TRY(const ConfigPlan plan, make_plan(options));
  FLURM_TRY_VOID(print_output(options.json ? plan_json(plan) : plan_text(plan)));
  return plan.affects_jobs();
}

}  // namespace flurm::cli

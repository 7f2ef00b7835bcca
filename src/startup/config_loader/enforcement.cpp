// config_loader/enforcement.cpp — see enforcement.hpp.
#include "config_loader/enforcement.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "conf/power.hpp"
#include "config_loader/lua_check.hpp"
#include "daemon/file_system_probe.hpp"
#include "path_check/settings.hpp"

namespace flurm::site {

void check_recovery_rules(const conf::Config& config, const conf::FlurmConf& own, const conf::Report& report) {
  const auto check_partitions = [&](const char* key, const std::string& list) {
    for (const std::string_view name : split_names(list))
      if (std::ranges::none_of(config.partitions, [&](const auto& each) { return each.name == name; }))
        report.critical(key, fmt::format("slurm.conf has no partition {}", name), fmt::format("{}:{}", key, name));
  };
  for (const conf::RetryRule& rule : own.retry_rules.defaults) check_partitions("RetryDefault", rule.partition);
  for (const conf::RetryRule& rule : own.retry_rules.maxima) check_partitions("RetryMax", rule.partition);
  const conf::RecoveryPolicy& policy = own.recovery_policy;
  for (const conf::IdleGpuRule& rule : policy.idle_gpus) check_partitions("IdleGpus", rule.partition);
  check_partitions("NodeCheck", policy.node_check.partition);
  const auto covers_all = [](const conf::IdleGpuRule& rule) { return rule.partition.empty() && rule.qos.empty(); };
  if (policy.idle_gpus.end() - std::ranges::find_if(policy.idle_gpus, covers_all) > 1)
    report.critical("IdleGpus", "a line covers all jobs, so the lines after it never apply");
  if (!own.default_qos_list.empty() && config.accounting_storage_type != "accounting_storage/slurmdbd")
    report.critical("DefaultQOSList", "there are no QOS without AccountingStorageType in slurm.conf");
  if (policy.node_check.reboots && !conf::reboot_action(config))
    report.critical("NodeCheck", "reboot needs RebootProgram in slurm.conf");
  if (!policy.idle_gpus.empty() && config.job_acct_gather_type == "jobacct_gather/none")
    report.critical("IdleGpus", "GPUs are not measured without JobAcctGatherType in slurm.conf");
}

Result<void> check_rules(LoadedConfig& loaded, const conf::FlurmConf& own, Occasion occasion) {
  const std::string folder = loaded.path.substr(0, loaded.path.rfind('/') + 1);
  check_recovery_rules(*loaded.config, own, {loaded.diagnostics, folder + "flurm.conf", 0});
  if (occasion != Occasion::start && !loaded.path.empty())
    check_lua_scripts(loaded, own.lua, occasion == Occasion::reconfiguration);
  conf::apply_waivers(own.exemptions, loaded.diagnostics);
  conf::apply_waivers(own.exemptions, loaded.node_diagnostics);
  const Result<void> enforceable = conf::check_enforceable(loaded.diagnostics);
  for (conf::Diagnostic& each : std::exchange(loaded.node_diagnostics, {}))
    loaded.diagnostics.push_back(std::move(each));
  return occasion == Occasion::start ? enforceable : conf::check_enforceable(loaded.diagnostics);
}

Result<void> check_controller_paths(const LoadedConfig& loaded, const conf::FlurmConf& own,
                                    const auth::User& slurm_user) {
  std::vector<path_check::ConfiguredPath> paths = path_check::paths_of_controller(*loaded.config, loaded.path, own.web);
  std::erase_if(paths, [](const path_check::ConfiguredPath& each) {
    return each.is_directory() || (each.pattern.starts_with('/') && !daemon::file_system_responds(each.pattern));
  });
  return path_check::require_safe_paths(std::move(paths), path_check::trusted_accounts(slurm_user, own.exemptions));
}

Result<void> check_reconfiguration(LoadedConfig& loaded, const conf::WebOptions& web) {
  if (!loaded.config) return fail(Errc::einval, "{}", conf::first_error(loaded.diagnostics, 0));
  if (!loaded.flurm_conf_error.empty())
    return fail(Errc::eperm, "{}; it has changed since this controller read it as root", loaded.flurm_conf_error);
  std::vector<conf::Diagnostic> repeated;
  const std::string path = loaded.texts.directory + "flurm.conf";
  const bool is_on_disk = loaded.stamps.contains(path) && access(path.c_str(), R_OK) == 0;
  if (is_on_disk) FLURM_TRY_VOID(read_flurm_conf(path, loaded.diagnostics));
  FLURM_TRY(const conf::FlurmConf next, cluster_settings(loaded.texts, is_on_disk ? repeated : loaded.diagnostics));
  FLURM_TRY_VOID(check_rules(loaded, next, Occasion::reconfiguration));
  if (loaded.path.empty()) return {};
  // The name service may hang, so it is asked only if a path needs a trusted group or user.
  const auto paths = path_check::paths_of_controller(*loaded.config, loaded.path, web);
  if (!path_check::require_safe_paths(paths, {.uid = geteuid(), .gids = {0}}))
    FLURM_TRY_VOID(
        path_check::require_safe_paths(paths, path_check::trusted_accounts(auth::this_user(), next.exemptions)));
  return {};
}

}  // namespace flurm::site

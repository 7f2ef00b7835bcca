// conf/confinement.cpp — see confinement.hpp.
#include "conf/confinement.hpp"

#include "base/slurm_numbers.hpp"

namespace flurm::conf {

Confinement confinement_of(const Config& config, const CgroupConf& cgroup) {
  const bool constrains = config.task_plugin.contains("task/cgroup");
  return {.cores = constrains && cgroup.constrain_cores,
          .memory = constrains && (cgroup.constrain_ram || cgroup.constrain_swap),
          .devices = constrains && cgroup.constrain_devices,
          .tracking = config.proctrack_type == "proctrack/cgroup",
          .accounting = config.job_acct_gather_type == "jobacct_gather/cgroup"};
}

void check_confinement(const Config& config, const CgroupConf& cgroup, const Report& report) {
  const Confinement wanted = confinement_of(config, cgroup);
  const auto needs = [&](std::string_view key, bool is_set, bool is_met, const std::string& what) {
    if (is_set && !is_met) report.warning(key, "has no effect without " + what);
  };
  const std::string plugin = "TaskPlugin=task/cgroup", swap = "ConstrainSwapSpace=yes", ram = "ConstrainRAMSpace=yes";
  for (const auto& [key, is_set] : {std::pair{"ConstrainCores", cgroup.constrain_cores},
                                    {"ConstrainDevices", cgroup.constrain_devices},
                                    {"ConstrainRAMSpace", cgroup.constrain_ram},
                                    {"ConstrainSwapSpace", cgroup.constrain_swap}})
    if (is_set && !config.task_plugin.contains("task/cgroup"))
      report.critical(key, "is not enforced without " + plugin + " in slurm.conf", key);
  needs("AllowedRAMSpace", cgroup.allowed_ram_percent != 100, cgroup.constrain_ram, ram);
  needs("AllowedSwapSpace", cgroup.allowed_swap_percent != 0, cgroup.constrain_swap, swap);
  needs("MaxRAMPercent", cgroup.max_ram_percent_of_node != 100, cgroup.constrain_ram || cgroup.constrain_swap, ram);
  needs("MaxSwapPercent", cgroup.max_swap_percent_of_node != 100, cgroup.constrain_swap, swap);
  needs("MemorySwappiness", cgroup.memory_swappiness != kNoVal64, cgroup.constrain_swap, swap);
  needs("OOMKillStep", (config.task_plugin_param & kOomKillStep) != 0, wanted.memory, plugin + " and " + ram);
  const JobAccountingOptions& gather = config.job_acct_gather_params;
  needs("UsePss", gather.use_pss, !wanted.accounting, "JobAcctGatherType=jobacct_gather/linux");
  needs("NoShared", gather.no_shared, !wanted.accounting, "JobAcctGatherType=jobacct_gather/linux");
  needs("no_file_cache", gather.no_file_cache, wanted.accounting, "JobAcctGatherType=jobacct_gather/cgroup");
  if (cgroup.plugin != "disabled") return;
  needs("jobacct_gather/cgroup", wanted.accounting, false, "cgroups (CgroupPlugin=disabled)");
  if (wanted.has_limits())
    report.critical("CgroupPlugin", "is disabled, so the limits in cgroup.conf cannot be enforced");
}

}  // namespace flurm::conf

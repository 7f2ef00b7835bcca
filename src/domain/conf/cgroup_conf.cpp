// conf/cgroup_conf.cpp — cgroup.conf(5).
#include "conf/key_file.hpp"
#include "conf/other_conf.hpp"

namespace flurm::conf {
namespace {

constexpr Word kPlugins[] = {{"autodetect", 0}, {"cgroup/v1", 0}, {"cgroup/v2", 0}, {"disabled", 0}};

Result<void> cgroup_slice(std::string_view value, CgroupConf& out) {
  if (!value.ends_with(".slice") || value.contains('/') || value.starts_with('-'))
    return fail(Errc::einval, "'{}' is not the name of a systemd slice, such as system.slice", value);
  out.slice = value;
  return {};
}

Result<void> extra_controllers(std::string_view value, CgroupConf& out) {
  static constexpr Word kControllers[] = {{"all", 0},  {"cpu", 0},     {"cpuset", 0}, {"memory", 0}, {"io", 0},
                                          {"pids", 0}, {"hugetlb", 0}, {"rdma", 0},   {"misc", 0},   {"dmem", 0}};
  FLURM_TRY_VOID(parse_flags(value, kControllers));
  out.enable_extra_controllers = same_word(value, "all") ? "io,pids,rdma,hugetlb,misc" : lower(value);
  return {};
}

std::span<const Key<CgroupConf>> cgroup_keys() {
  using C = CgroupConf;
  static const Key<C> kKeys[] = {
      {.name = "CgroupAutomount", .field = &C::automount},
      {.name = "CgroupMountpoint", .field = &C::mountpoint},
      {.name = "CgroupPlugin", .field = &C::plugin, .choices = kPlugins},
      {.name = "CgroupSlice", .custom = cgroup_slice},
      {.name = "ConstrainCores", .field = &C::constrain_cores},
      {.name = "ConstrainDevices", .field = &C::constrain_devices},
      {.name = "ConstrainRAMSpace", .field = &C::constrain_ram},
      {.name = "ConstrainSwapSpace", .field = &C::constrain_swap},
      {.name = "AllowedRAMSpace", .field = &C::allowed_ram_percent},
      {.name = "AllowedSwapSpace", .field = &C::allowed_swap_percent},
      {.name = "MaxRAMPercent", .field = &C::max_ram_percent_of_node},
      {.name = "MaxSwapPercent", .field = &C::max_swap_percent_of_node},
      {.name = "MinRAMSpace", .field = &C::min_ram_mib},
      {.name = "MemorySwappiness", .field = &C::memory_swappiness},
      {.name = "IgnoreSystemd", .field = &C::ignore_systemd},
      {.name = "IgnoreSystemdOnFailure", .field = &C::ignore_systemd_on_failure},
      {.name = "EnableControllers", .field = &C::enable_controllers},
      {.name = "EnableExtraControllers", .custom = extra_controllers},
      {.name = "SignalChildrenProcesses", .field = &C::signal_children_processes},
      {.name = "SystemdTimeout", .field = &C::systemd_timeout_ms},
      {.name = "CgroupJobIdPaths", .field = &C::cgroup_job_id_paths},
      {.name = "RootOwnedCgroups", .field = &C::root_owned_cgroups},
  };
  return kKeys;
}

}  // namespace

Result<CgroupConf> parse_cgroup_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                     std::vector<Diagnostic>& out) {
  FLURM_TRY(CgroupConf conf, parse_key_file(cgroup_keys(), text, file, include, out));
  if (conf.memory_swappiness > 100 && conf.memory_swappiness != kNoVal64) {
    Report{out, file, 0}.warning("MemorySwappiness", "is out of range; using 100");
    conf.memory_swappiness = 100;
  }
  return conf;
}

}  // namespace flurm::conf

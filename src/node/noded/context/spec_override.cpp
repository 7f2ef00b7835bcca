// noded/context/spec_override.cpp — see spec_override.hpp.
#include "noded/context/spec_override.hpp"

#include <algorithm>
#include "base/bitmap.hpp"
#include "exec/cgroup_files.hpp"

namespace flurm::noded {
namespace {

/// The cgroup of this process and its ancestors, the root first.
std::vector<std::string> own_cgroups(const std::string& root, std::string_view controller) {
  const bool is_v2 = exec::cgroup_version_at(root) == exec::CgroupVersion::v2;
  const std::string top = exec::cgroup_child(root, is_v2 ? "" : controller),
                    mark = fmt::format(":{}:/", is_v2 ? "" : controller);
  const std::string lines = exec::read_cgroup("/proc/self", "cgroup");
  std::vector<std::string> chain;
  for (const std::string_view line : conf::split_list(lines, "\n"))
    if (const std::size_t at = line.find(mark); at != line.npos)
      chain = exec::cgroup_chain(top, line.substr(at + mark.size()));
  chain.insert(chain.begin(), top);
  return chain;
}

/// By Slurm's numbers.
std::string missing_cpus(const NodeSetup& setup) {
  Bitmap missing(std::min<std::size_t>(setup.cpus.system_number.size(), setup.hardware.cpus));
  for (const std::string& directory : own_cgroups(setup.settings.cgroup.mountpoint, "cpuset")) {
    const auto allowed = Bitmap::from_list(
        exec::read_cgroup(directory, "cpuset.cpus.effective") + exec::read_cgroup(directory, "cpuset.effective_cpus"),
        exec::kCpusMax);
    for (std::size_t cpu = 0; allowed && allowed->any() && cpu < missing.size(); ++cpu)
      if (!allowed->test(setup.cpus.system_number[cpu])) missing.set(cpu);
  }
  return missing.list();
}

std::uint64_t missing_memory_mib(const NodeSetup& setup) {
  std::uint64_t usable = setup.settings.real_memory_mib;
  for (const std::string& directory : own_cgroups(setup.settings.cgroup.mountpoint, "memory"))
    for (const char* file : {"memory.max", "memory.limit_in_bytes"})
      usable = std::min(usable, exec::cgroup_number(exec::read_cgroup(directory, file)).value_or(kNoVal64) >> 20);
  return setup.settings.real_memory_mib - usable;
}

}  // namespace

void report_spec_override(const NodeSetup& setup, wire::NodeRegistrationStatus& status) {
  if (!(setup.config.task_plugin_param & kSlurmdSpecOverride)) return;
  status.cpu_spec_list = missing_cpus(setup);
  status.mem_spec_limit = missing_memory_mib(setup);
}

}  // namespace flurm::noded

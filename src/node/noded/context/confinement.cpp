// noded/context/confinement.cpp — see confinement.hpp.
#include "noded/context/confinement.hpp"

#include <algorithm>

#include "base/sluid.hpp"
#include "conf/confinement.hpp"
#include "exec/cgroup_memory.hpp"
#include "noded/context/node_context.hpp"
#include "noded/resources/gres_environment.hpp"

namespace flurm::noded {
namespace {

std::uint64_t percent_of_mib(std::uint64_t mib, double percent) {
  constexpr double kBytesMax = 0x1p61;  // sums of two must not overflow
  return static_cast<std::uint64_t>(std::min(static_cast<double>(mib) * 0x1p20 * percent / 100, kBytesMax));
}

/// Empty if the credential has no cores for this node (srun --no-allocate).
Bitmap cpus_of(const wire::Cred& cred, const wire::Bits& cores, std::uint16_t core_spec, const NodeSetup& setup) {
  const auto range = node_cores(cred, setup.facts.node_name);
  if (!range) return {};
  return allocated_cpus(cores, *range, core_spec, shape_of(setup.hardware, setup.measured), setup.cpus);
}

std::string job_cgroup_name(const exec::StepLaunch& plan, std::uint64_t sluid, const conf::CgroupConf& cgroup,
                            exec::CgroupVersion version) {
  if (version == exec::CgroupVersion::v1) return fmt::format("uid_{}/job_{}", plan.user.uid, plan.key.job_id);
  return cgroup.cgroup_job_id_paths || sluid == 0 ? fmt::format("job_{}", plan.key.job_id) : sluid_text(sluid);
}

}  // namespace

exec::CgroupLimits memory_limits(const conf::CgroupConf& cgroup, std::uint64_t allocated_mib, std::uint64_t node_mib) {
  const std::uint64_t least = std::max<std::uint64_t>(percent_of_mib(cgroup.min_ram_mib, 100), 1);
  const std::uint64_t ram_max = percent_of_mib(node_mib, cgroup.max_ram_percent_of_node);
  const auto bounded = [&](std::uint64_t bytes, std::uint64_t most) { return std::max(least, std::min(bytes, most)); };
  const std::uint64_t mib = allocated_mib != 0 ? allocated_mib : node_mib;
  const double allowed = cgroup.constrain_ram && allocated_mib != 0 ? cgroup.allowed_ram_percent : 100;

  exec::CgroupLimits limits;
  limits.memory_bytes = bounded(percent_of_mib(mib, allowed), ram_max);
  limits.soft_bytes = bounded(percent_of_mib(mib, 100), limits.memory_bytes);
  if (!cgroup.constrain_swap) return limits;
  const std::uint64_t with_swap = bounded(limits.memory_bytes + percent_of_mib(mib, cgroup.allowed_swap_percent),
                                          ram_max + percent_of_mib(node_mib, cgroup.max_swap_percent_of_node));
  if (!cgroup.constrain_ram) limits.memory_bytes = with_swap;
  limits.swap_bytes = with_swap - limits.memory_bytes;
  return limits;
}

void confine(exec::StepLaunch& plan, const wire::Cred& cred, bool oom_kill_step, const NodeSetup& setup,
             const Result<CgroupTree>& tree) {
  const conf::CgroupConf& cgroup = setup.settings.cgroup;
  const conf::Confinement wanted = conf::confinement_of(setup.config, cgroup);
  if (!tree) {
    if (wanted.has_limits()) plan.node_fault = tree.error().text;
    return;
  }
  plan.supervisor_cgroups = tree->supervisor_cgroups;
  if (!wanted.uses_cgroups()) return;
  plan.signal_children = !wanted.tracking || cgroup.signal_children_processes;

  exec::StepCgroup& out = plan.cgroup.emplace();
  out.path = tree->path;
  out.path.job = job_cgroup_name(plan, cred.step_id.sluid, cgroup, out.path.version);
  out.path.step = exec::step_file_name(plan.key.step_id);
  out.required = wanted.has_limits();
  const bool follows_children = plan.wait_for_children != exec::WaitForChildren::no;
  out.per_task = wanted.has_limits() || wanted.accounting || follows_children;
  if (wanted.memory) {
    const std::uint64_t node_mib = setup.settings.real_memory_mib;
    out.job = memory_limits(cgroup, job_memory_mib(cred, setup.facts.node_name), node_mib);
    if (!setup.config.sched_params.permit_job_expansion) exec::keep_lower_job_memory(out.path, out.job);
    out.step = memory_limits(cgroup, plan.memory_mib, node_mib);
    out.swappiness = cgroup.memory_swappiness;
    out.oom_kill_step = oom_kill_step;
  }
  const bool is_extern = plan.key.step_id == kExternStep;
  if (wanted.cores) {
    const Bitmap of_job = cpus_of(cred, cred.job_core_bitmap, kNoVal16, setup);
    const Bitmap of_step = cpus_of(cred, cred.step_core_bitmap, kNoVal16, setup) & of_job;
    out.job.cpus = of_job.list();
    out.step.cpus = is_extern || plan.key.step_id == kBatchStep || of_step.none() ? out.job.cpus : of_step.list();
  }
  out.controllers = tree->controllers;
  if (out.path.version == exec::CgroupVersion::v2) return;
  // Only the cgroup knows the CPU time of an adopted login, which is no child of ours.
  std::erase_if(out.controllers, [&](const std::string& name) {
    return !((name == "cpuset" && !out.job.cpus.empty()) || (name == "devices" && wanted.devices) ||
             (name == "memory" && (wanted.memory || wanted.accounting)) ||
             (name == "cpuacct" && (wanted.accounting || is_extern || follows_children)));
  });
}

exec::StepLaunch confine_like_job(std::uint32_t job_id, std::uint32_t uid, const wire::Cred& cred,
                                  const NodeSetup& setup, const Result<CgroupTree>& tree) {
  exec::StepLaunch plan;
  plan.key = {.job_id = job_id, .step_id = kExternStep};
  plan.user.uid = uid;
  plan.memory_mib = job_memory_mib(cred, setup.facts.node_name);
  if (conf::confinement_of(setup.config, setup.settings.cgroup).devices)
    plan.denied_devices = denied_devices(setup.gres, gres_of_job(setup.gres, cred, setup.facts.node_name));
  confine(plan, cred, false, setup, tree);
  return plan;
}

void bind_script(exec::StepLaunch& plan, const wire::Cred& cred, const NodeSetup& setup) {
  if (!setup.config.task_plugin.contains("task/affinity")) return;
  const Bitmap cpus = cpus_of(cred, cred.job_core_bitmap, cred.job_core_spec, setup);
  if (cpus.any()) plan.tasks.front().cpus = cpus.words();
}

}  // namespace flurm::noded

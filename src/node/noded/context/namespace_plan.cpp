// noded/context/namespace_plan.cpp — see namespace_plan.hpp.
#include "noded/context/namespace_plan.hpp"

#include "exec/job_space.hpp"
#include "exec/output_pattern.hpp"
#include "exec/space_mounts.hpp"

namespace flurm::noded {

std::vector<std::string> namespace_environment(std::uint32_t job_id, const NodeSetup& setup) {
  return {fmt::format("SLURM_JOB_ID={}", job_id), "SLURM_CONF=" + setup.facts.slurm_conf,
          "SLURMD_NODENAME=" + setup.facts.node_name,
          "SLURM_NS=" + exec::job_space_path(setup.settings.job_container.base_path, job_id,
                                             setup.config.namespace_type == "namespace/linux")};
}

std::optional<exec::StepSpace> plan_namespace(const exec::StepLaunch& plan, const NodeSetup& setup) {
  const conf::JobContainerConf& conf = setup.settings.job_container;
  if (conf.base_path.empty()) return std::nullopt;
  exec::StepSpace space{.base = conf.base_path,
                        .make_base = conf.auto_base_path,
                        .shared = conf.shared,
                        .directories = conf.directories,
                        .init_script = conf.init_script,
                        .init_env = namespace_environment(plan.key.job_id, setup),
                        .clone_script = conf.clone_script,
                        .clone_script_wait_s = conf.clone_script_wait_s};
  space.init_env.insert(space.init_env.end(),
                        {fmt::format("SLURM_JOB_UID={}", plan.user.uid), fmt::format("SLURM_JOB_GID={}", plan.user.gid),
                         "SLURM_JOB_USER=" + plan.user.name});
  const exec::OutputNames names{.job_id = plan.key.job_id, .user = plan.user.name, .sluid = plan.sluid};
  for (std::size_t i = 0; i < conf.mounts.size(); ++i) {
    const conf::PrivateMount& mount = conf.mounts[i];
    space.mounts.push_back({.base = mount.base_path, .options = mount.options, .tmpfs = mount.tmpfs});
    if (!space.directories[i].contains('%')) continue;
    space.directories[i] = exec::expand_output_pattern(space.directories[i], names);
    space.mounts.back().options += fmt::format(",{}", exec::kNoSymlinks);
  }
  return space;
}

}  // namespace flurm::noded

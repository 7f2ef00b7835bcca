// noded/launch_spec/step_description.cpp — see step_description.hpp.
#include "noded/launch_spec/step_description.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "noded/launch_spec/step_plan.hpp"

namespace flurm::noded {
namespace {

std::string cpu_mask_text(const std::vector<std::uint64_t>& words) {
  std::string mask;
  for (const std::uint64_t word : words) mask.insert(0, fmt::format("{:016x}", word));
  return mask.empty() ? "none" : "0x" + mask.substr(std::min(mask.find_first_not_of('0'), mask.size() - 1));
}

}  // namespace

std::size_t debug_level_of(const wire::LaunchTasks& order, std::uint16_t version) {
  constexpr std::size_t kError = 2;
  return order.slurmd_debug + (version < wire::v23_02 ? kError : 0);
}

void describe_step(exec::StepLaunch& plan, std::size_t level) {
  constexpr std::size_t kVerbose = 4, kDebug = 5;
  if (level < kVerbose) return;
  const auto say = [&](const std::string& text) {
    add_opening(plan, fmt::format("flurmstepd: {}: {}", plan.node_name, text));
  };
  say(fmt::format("{} task(s) of user {} ({}), as node {} of {}", plan.tasks.size(), plan.user.name, plan.user.uid,
                  plan.node_rank, plan.node_count));
  say(fmt::format("memory: {} MiB; GPUs: {}; denied devices: {}", plan.memory_mib,
                  plan.devices.gpus.empty() ? "none" : fmt::format("{}", fmt::join(plan.devices.gpus, ",")),
                  plan.denied_devices.size()));
  if (const auto& cgroup = plan.cgroup)
    say(fmt::format("cgroup: {}/{}/{}; CPUs: {}; memory limit: {} MiB", cgroup->path.base, cgroup->path.job,
                    cgroup->path.step, cgroup->step.cpus.empty() ? "all" : cgroup->step.cpus,
                    cgroup->step.memory_bytes >> 20));
  else
    say("cgroup: none");
  if (plan.pmi || plan.pmix) say(plan.pmix ? "MPI: pmix" : "MPI: pmi2");
  if (plan.space) say(fmt::format("private directories: {}", fmt::join(plan.space->directories, ",")));
  if (plan.imex_channel) say(fmt::format("IMEX channel: {}", plan.imex_channel->minor));
  if (level < kDebug) return;
  for (const exec::TaskLaunch& task : plan.tasks)
    say(fmt::format("task {}: CPU mask {}; memory nodes {}", task.global_id, cpu_mask_text(task.cpus),
                    cpu_mask_text(task.memory_nodes)));
}

}  // namespace flurm::noded

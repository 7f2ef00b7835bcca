// exec/cgroup_v1.cpp — a step in the per-controller hierarchies, laid out as Slurm does:
// <controller>/<base>/uid_<uid>/job_<id>/<step>[/task_<id>]. The freezer tracks the processes and has no task level.
#include <algorithm>
#include <csignal>
#include <tuple>

#include "exec/cgroup.hpp"
#include "exec/cgroup_files.hpp"

namespace flurm::exec {
namespace {

class CgroupV1Tracker final : public CgroupTracker {
 public:
  using CgroupTracker::CgroupTracker;

  Result<void> create() override {
    FLURM_TRY_VOID(create_step("freezer"));
    for (const std::string& controller : spec().controllers) FLURM_TRY_VOID(create_step(controller));
    if (!spec().job.cpus.empty()) FLURM_TRY_VOID(constrain_cpus());
    FLURM_TRY_VOID(set_memory(job("memory"), spec().job));
    FLURM_TRY_VOID(set_memory(step("memory"), spec().step));
    FLURM_TRY_VOID(deny_devices_v1(step("devices"), options_.denied_devices));
    // Last, because a new cgroup copies its parent's settings.
    for (std::size_t task = 0; separates_tasks() && task < options_.tasks.size(); ++task) {
      for (const std::string& controller : spec().controllers)
        FLURM_TRY_VOID(create_cgroups(step(controller), task_name(task)));
      FLURM_TRY_VOID(deny_devices_v1(leaf("devices", task), options_.tasks[task].denied_devices));
    }
    return {};
  }

  bool clear() override {
    bool removed = true;
    for (const char* controller : kCgroupV1Controllers)
      if (is_cgroup(step(controller)) && !remove_cgroups(base(controller), job_and_step())) removed = false;
    if (!removed) kill_all();
    return removed;
  }

  std::vector<pid_t> pids() override { return cgroup_processes(step("freezer")); }
  bool has_processes(std::size_t task) override {
    return !spec().controllers.empty() && !cgroup_processes(leaf(spec().controllers.front(), task)).empty();
  }
  void kill_all() override {
    freeze();
    signal(SIGKILL);
    thaw();
  }
  void freeze() override { std::ignore = write_cgroup(step("freezer"), "freezer.state", "FROZEN"); }
  void thaw() override { std::ignore = write_cgroup(step("freezer"), "freezer.state", "THAWED"); }

  CgroupCounters counters(TaskIndex task) override {
    if (task && !separates_tasks()) return {};
    CgroupCounters out;
    const std::string cpu = leaf("cpuacct", task), memory = leaf("memory", task);
    if (const auto total_ns = cgroup_number(read_cgroup(cpu, "cpuacct.usage"))) {
      // The total is exact; its division is sampled at each clock tick.
      const std::string stat = read_cgroup(cpu, "cpuacct.stat");
      const auto user = static_cast<double>(cgroup_number(stat, "user").value_or(0)),
                 system = static_cast<double>(cgroup_number(stat, "system").value_or(0));
      const std::uint64_t total_us = *total_ns / 1000;
      const auto system_us =
          static_cast<std::uint64_t>(static_cast<double>(total_us) * (system / std::max(user + system, 1.0)));
      out.cpu = {.user_us = total_us - system_us, .system_us = system_us};
    }
    const std::string stat = read_cgroup(memory, "memory.stat");
    if (const auto anonymous = cgroup_number(stat, "total_rss"))
      out.memory = {.resident_bytes = *anonymous + cgroup_number(stat, "total_shmem").value_or(0),
                    .total_bytes = *anonymous + cgroup_number(stat, "total_cache").value_or(0),
                    .peak_bytes = cgroup_number(read_cgroup(memory, "memory.max_usage_in_bytes")),
                    .major_faults = cgroup_number(stat, "total_pgmajfault").value_or(0)};
    return out;
  }

  /// A kill is counted only in the victim's own cgroup.
  bool has_oom_kill() const override {
    const auto had_kill = [](const std::string& directory) {
      return cgroup_number(read_cgroup(directory, "memory.oom_control"), "oom_kill") > 0U;
    };
    return std::ranges::any_of(cgroup_subtree(step("memory")), had_kill);
  }

 private:
  std::string mount(std::string_view controller) const { return cgroup_child(spec().path.root, controller); }
  std::string base(std::string_view controller) const { return cgroup_child(mount(controller), spec().path.base); }
  std::string job(std::string_view controller) const { return cgroup_child(base(controller), spec().path.job); }
  std::string step(std::string_view controller) const { return cgroup_child(base(controller), job_and_step()); }
  std::string leaf(std::string_view controller, TaskIndex task) const {
    return cgroup_child(step(controller), task ? task_name(*task) : "");
  }

  Result<void> move(pid_t pid, TaskIndex task) override {
    FLURM_TRY_VOID(move_to_cgroup(step("freezer"), pid));
    for (const std::string& controller : spec().controllers)
      FLURM_TRY_VOID(move_to_cgroup(leaf(controller, task), pid));
    return {};
  }

  Result<void> create_step(std::string_view controller) const {
    FLURM_TRY_VOID(create_cgroups(mount(controller), spec().path.base));
    // Both are inherited. The first cannot be changed once there are children, or at all since Linux 5.11.
    if (controller == "memory") std::ignore = write_cgroup(base(controller), "memory.use_hierarchy", "1");
    if (controller == "cpuset") FLURM_TRY_VOID(write_cgroup(base(controller), "cgroup.clone_children", "0"));
    return create_cgroups(base(controller), job_and_step());
  }

  /// A new cpuset has no CPUs and no memory nodes, and can only be given those of its parent.
  Result<void> constrain_cpus() const {
    const std::string top = mount("cpuset"), of_job = job("cpuset"), of_step = step("cpuset");
    const std::string all_cpus = read_cgroup(top, "cpuset.cpus"), all_nodes = read_cgroup(top, "cpuset.mems");
    for (const std::string& directory : cgroup_chain(top, of_step.substr(top.size() + 1))) {
      const std::string& cpus = directory == of_step  ? spec().step.cpus
                                : directory == of_job ? spec().job.cpus
                                                      : all_cpus;
      FLURM_TRY_VOID(write_cgroup(directory, "cpuset.mems", all_nodes));
      FLURM_TRY_VOID(write_cgroup(directory, "cpuset.cpus", cpus));
    }
    return write_cgroup(of_step, "cgroup.clone_children", "1");
  }

  Result<void> set_memory(const std::string& directory, const CgroupLimits& limits) const {
    if (limits.memory_bytes == 0) return {};
    constexpr std::string_view kWithSwap = "memory.memsw.limit_in_bytes";
    // The limit with swap must never be the lower one. An earlier step may have set it, with another configuration.
    if (cgroup_number(read_cgroup(directory, kWithSwap)).value_or(kNoVal64) < limits.memory_bytes)
      FLURM_TRY_VOID(write_cgroup(directory, kWithSwap, "-1"));
    FLURM_TRY_VOID(write_cgroup(directory, "memory.limit_in_bytes", std::to_string(limits.memory_bytes)));
    // Only a hint, and real-time kernels refuse it.
    if (limits.soft_bytes != 0)
      std::ignore = write_cgroup(directory, "memory.soft_limit_in_bytes", std::to_string(limits.soft_bytes));
    if (limits.swap_bytes == kNoVal64) return {};
    if (spec().swappiness != kNoVal64)
      FLURM_TRY_VOID(write_cgroup(directory, "memory.swappiness", std::to_string(spec().swappiness)));
    return write_swap_limit(directory, kWithSwap, limits.memory_bytes + limits.swap_bytes);
  }
};

}  // namespace

std::unique_ptr<CgroupTracker> make_cgroup_v1_tracker(TrackerOptions options) {
  return std::make_unique<CgroupV1Tracker>(std::move(options));
}

}  // namespace flurm::exec

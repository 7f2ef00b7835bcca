// noded/resources/cpu_binding.hpp — task/affinity: which CPUs each task of a step runs on.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bitmap.hpp"
#include "base/result.hpp"
#include "noded/launch_spec/step_plan.hpp"
#include "noded/resources/hardware.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {

/// The CPUs of this machine. Slurm counts them board by board, socket by socket, core by core, thread by thread
/// ("abstract"); the system has numbers of its own.
struct CpuMap {
  std::vector<std::uint32_t> system_number;  ///< by abstract number
  std::vector<std::uint32_t> numa_node;      ///< by system number
};
/// Errors: io.
Result<CpuMap> detect_cpus(bool efficiency_cores);

/// The topology by which cores are mapped to CPUs. If `cpus` equals the core count, a task gets one thread of each.
struct NodeShape {
  std::uint16_t cpus = 1, sockets = 1, cores_per_socket = 1, threads_per_core = 1;
  std::uint16_t usable_threads = 0;  ///< see Hardware
};

/// `registered` differs from `measured` with config_overrides. Cores are those of the machine even then, so that a node
/// that is described with fewer threads does not put two of its cores on one real core.
NodeShape shape_of(const Hardware& registered, const std::optional<Hardware>& measured);

/// The CPUs, by the system's numbers, of this node's part of a credential's core bitmap. core_spec: the job's.
Bitmap allocated_cpus(const wire::Bits& allocated, const CoreRange& cores, std::uint16_t core_spec,
                      const NodeShape& node, const CpuMap& map);

struct BindDefaults {
  bool block_by_default = false;  ///< SelectTypeParameters=CR_CORE_DEFAULT_DIST_BLOCK
  std::uint32_t task_plugin_param = 0;
};

/// How the tasks of one node are bound. type and list: as SLURM_CPU_BIND_TYPE and _LIST tell the tasks.
struct Binding {
  std::uint16_t type = 0;
  std::string list;
  std::vector<std::vector<std::uint64_t>> cpus;  ///< by local id, as TaskLaunch::cpus; empty ones are not bound
  std::vector<std::uint64_t> step_cpus = {};     ///< reported for the tasks that are not bound
};

/// Asked for by --cpu-bind, or found by Slurm's rules: by sockets, cores or threads where the tasks are as many as
/// those the step was given, else to all the step's CPUs. (slurm 22.05 plugins/task/affinity/dist_tasks.c) Errors:
/// node_cpu_bind (what was asked for lies outside the allocation), node_cpu_layout (more tasks than CPUs).
Result<Binding> bind_tasks(const wire::LaunchTasks& order, std::uint32_t node_rank, const CoreRange& cores,
                           const NodeShape& node, const CpuMap& map, const BindDefaults& defaults);

/// The line for --cpu-bind=verbose, "{}" standing for the task's pid; empty where none was asked for.
std::string bind_report(const Binding& binding, const std::string& node_name, std::uint32_t global_id,
                        std::uint32_t local_id);

}  // namespace flurm::noded

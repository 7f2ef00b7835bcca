// noded/launch_spec/step_environment.hpp — the environment of a step's tasks: what srun sent, and what Slurm adds on the node.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/slurm_numbers.hpp"
#include "exec/environment.hpp"
#include "exec/identity.hpp"
#include "noded/launch_spec/batch_environment.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {

/// A step as this node sees it.
struct StepPlace {
  std::uint32_t node_rank = 0;     ///< among the step's nodes
  std::uint32_t cpus = 1;          ///< of this node that belong to the step
  std::string client_host;         ///< numeric address of srun
  std::uint16_t message_port = 0;  ///< srun's port for this node; 0: none
};

/// What all tasks of the node see. Variables as slurmstepd 22.05 gives them (common/env.c setup_env,
/// slurmstepd/task.c); tests/e2e compares the two.
exec::Environment step_environment(const wire::LaunchTasks& order, const exec::Identity& user, const NodeFacts& facts,
                                   const StepPlace& place, std::uint16_t version);
/// What differs between them.
std::vector<std::string> task_environment(const wire::LaunchTasks& order, const StepPlace& place,
                                          std::uint32_t local_id);

/// Bits of mem_bind_type (slurm 22.05 slurm/slurm.h MEM_BIND_*).
enum MemBind : std::uint16_t {
  mem_bind_verbose = 0x01,
  mem_bind_none = 0x02,
  mem_bind_rank = 0x04,
  mem_bind_map = 0x08,
  mem_bind_mask = 0x10,
  mem_bind_local = 0x20,
  mem_bind_sort = 0x40,
  mem_bind_prefer = 0x80,
};

}  // namespace flurm::noded

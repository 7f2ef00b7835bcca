// base/slurm_numbers.hpp — numbers of Slurm's that several rooms need, under the names of slurm 22.05 slurm/slurm.h
// (others say where they are from). A number of one message stands with it in wire/msg, codes of errors in errors.def.
#pragma once
#include <cstdint>

namespace flurm {

/// MEM_PER_CPU, in an amount of memory: it is per CPU, else per node.
inline constexpr std::uint64_t kMemoryPerCpu = std::uint64_t{1} << 63;
/// SHARED_FORCE, in a partition's greatest number of jobs on one resource: they share whatever they ask for.
inline constexpr std::uint16_t kShareForce = 0x8000;
/// CORE_SPEC_THREAD, in a job's number of spared cores: it is of threads.
inline constexpr std::uint16_t kCoreSpecThread = 0x8000;
/// NICE_OFFSET (src/common/slurm_protocol_defs.h): what nice value 0 is sent as.
inline constexpr std::uint32_t kNiceOffset = 0x80000000;
/// SIG_OOM: the end of what ran out of memory, as a signal or as an exit code.
inline constexpr std::uint32_t kSigOom = 253;

/// KILL_*: what a signal is for.
namespace kill_flag {
inline constexpr std::uint16_t job_batch = 1 << 0, array_task = 1 << 1, steps_only = 1 << 2, full_job = 1 << 3,
                               fed_requeue = 1 << 4, hurry = 1 << 5, oom = 1 << 6, no_sibs = 1 << 7, job_resv = 1 << 8,
                               no_sig_fail = 1 << 10, jobs_verbose = 1 << 11, cron = 1 << 12, fail_job = 1 << 13;
}

/// JOB_SHARED_*: with whom a job shares its nodes.
namespace job_shared {
inline constexpr std::uint16_t none = 0, ok = 1, user = 2, mcs = 3, topo = 4;
}

/// JOB_OVERSUBSCRIBE_* and JOB_EXCLUSIVE_* of 26.05: the same for clients, in two answers.
namespace job_oversubscribe {
inline constexpr std::uint16_t no = 0, yes = 1, ok = 2;
}
namespace job_exclusive {
inline constexpr std::uint16_t none = 0, node = 1, user = 2, mcs = 3, topo = 4;
}

/// OPEN_MODE_*: --open-mode.
namespace open_mode {
inline constexpr std::uint8_t append = 1, truncate = 2;
}

/// CPU_BIND_*: bits of cpu_bind_type and TaskPluginParam.
enum CpuBind : std::uint16_t {
  cpu_bind_verbose = 0x0001,
  cpu_bind_to_threads = 0x0002,
  cpu_bind_to_cores = 0x0004,
  cpu_bind_to_sockets = 0x0008,
  cpu_bind_to_ldoms = 0x0010,
  cpu_bind_none = 0x0020,
  cpu_bind_rank = 0x0040,
  cpu_bind_map = 0x0080,
  cpu_bind_mask = 0x0100,
  cpu_bind_ldrank = 0x0200,
  cpu_bind_ldmap = 0x0400,
  cpu_bind_ldmask = 0x0800,
  cpu_bind_one_thread_per_core = 0x2000,
};
/// CPU_BIND_OFF, of a node or partition; CPU_AUTO_BIND_TO_*, of TaskPluginParam alone.
inline constexpr std::uint32_t kCpuBindOff = 0x80000, kAutoBindThreads = 0x4000, kAutoBindCores = 0x10000,
                               kAutoBindSockets = 0x20000;
/// TaskPluginParam=OOMKillStep.
inline constexpr std::uint32_t kOomKillStep = 0x100000, kSlurmdSpecOverride = 0x200000;

/// CR_*: SelectTypeParameters.
namespace cr_bit {
inline constexpr std::uint16_t cpu = 0x1, socket = 0x2, core = 0x4, board = 0x8, memory = 0x10, other_cons_res = 0x20,
                               one_task_per_core = 0x100, pack_nodes = 0x200, other_cons_tres = 0x800,
                               core_default_dist_block = 0x1000, least_loaded = 0x4000;
inline constexpr std::uint16_t no_dist_topo_block = other_cons_tres;  // 26.05 reuses the bit
}  // namespace cr_bit

/// PREEMPT_MODE_*
namespace preempt_mode {
inline constexpr std::uint16_t off = 0, suspend = 0x1, requeue = 0x2, cancel = 0x8, priority = 0x2000, within = 0x4000,
                               gang = 0x8000;
}

/// PARTITION_*: may jobs be submitted, may they start.
namespace partition_state {
inline constexpr std::uint16_t submit = 1, sched = 2, down = submit, up = submit | sched, drain = sched, inactive = 0;
}

/// PARTITION_ENFORCE_* (src/slurmctld/slurmctld.h): EnforcePartLimits.
namespace enforce_part_limits {
inline constexpr std::uint16_t none = 0, all = 1, any = 2;
}

/// ACCOUNTING_ENFORCE_* (src/common/read_config.h): AccountingStorageEnforce.
namespace enforce_flag {
inline constexpr std::uint16_t assocs = 0x1, limits = 0x2, wckeys = 0x4, qos = 0x8, safe = 0x10, no_jobs = 0x20,
                               no_steps = 0x40;
}

/// PRIORITY_FLAGS_* (src/common/read_config.h).
namespace priority_flag {
inline constexpr std::uint16_t accrue_always = 1 << 0, max_tres = 1 << 1, size_relative = 1 << 2,
                               depth_oblivious = 1 << 3, calculate_running = 1 << 4, fair_tree = 1 << 5,
                               incr_only = 1 << 6, no_normal_association = 1 << 7, no_normal_partition = 1 << 8,
                               no_normal_qos = 1 << 9, no_normal_tres = 1 << 10;
}

/// enum node_states, and the flags beside it, NODE_STATE_*.
enum class NodeBase : std::uint8_t { unknown, down, idle, allocated, error, mixed, future };
namespace node_flag {
inline constexpr std::uint32_t external = 1u << 4, reserved = 1u << 5, undrain = 1u << 6, cloud = 1u << 7,
                               resume = 1u << 8, drain = 1u << 9, completing = 1u << 10, no_respond = 1u << 11,
                               powered_down = 1u << 12, fail = 1u << 13, powering_up = 1u << 14, maint = 1u << 15,
                               reboot_requested = 1u << 16, reboot_cancel = 1u << 17, powering_down = 1u << 18,
                               dynamic_future = 1u << 19, reboot_issued = 1u << 20, planned = 1u << 21,
                               invalid_reg = 1u << 22, power_down = 1u << 23, power_up = 1u << 24,
                               power_drain = 1u << 25, dynamic_norm = 1u << 26;
}

/// GRES_CONF_* (src/common/gres.h): bits of a record of a node's devices.
namespace gres_flag {
inline constexpr std::uint32_t several_files = 1 << 0, has_file = 1 << 1, has_type = 1 << 2, count_only = 1 << 3,
                               env_nvml = 1 << 5, env_rsmi = 1 << 6, env_opencl = 1 << 7, env_default = 1 << 8,
                               shared = 1 << 9, one_sharing = 1 << 10, env_oneapi = 1 << 11, on_request = 1 << 12,
                               env_uuid = 1 << 14, env_all = env_nvml | env_rsmi | env_opencl | env_oneapi;
}

}  // namespace flurm

// recovery/idle_gpus.hpp — decides from measurements whether a job's GPUs are idle, and what follows.
#pragma once
#include <cstdint>
#include <optional>
#include <span>

#include "conf/recovery_policy.hpp"
#include "recovery/options.hpp"

namespace flurm::recovery {

/// The first rule that covers the job; null if there is none, or if its mode is off.
const conf::IdleGpuRule* idle_gpu_rule(std::span<const conf::IdleGpuRule> rules, Scope scope);

/// For how long the job has been able to use its GPUs.
std::int64_t gpu_access_s(const model::Job& job, TimeS now);

/// Adds the idle time of each GPU of the share. `of_node` is by device; a missing value counts as busy.
void add_idle_times(const model::NodeShare& share, std::span<const std::uint32_t> of_node,
                    std::vector<std::uint32_t>& idle_s);

struct IdleGpuStep {
  model::IdleGpus next;  ///< replaces the job's record
  bool ends_job = false;
};
/// `idle_s` has a value for each of the job's GPUs. `rule` may be null. None: nothing changes.
std::optional<IdleGpuStep> judge_idle_gpus(const conf::IdleGpuRule* rule, const model::Job& job,
                                           std::span<const std::uint32_t> idle_s, TimeS now);

/// The evidence, and what will follow.
std::string idle_gpu_warning(const model::IdleGpus& record, TimeS now);

}  // namespace flurm::recovery

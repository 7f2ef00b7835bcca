// http_api/gpus.hpp — the state of each GPU: `flurm gpu list`. Any thread.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "conf/recovery_policy.hpp"
#include "http_api/records.hpp"
#include "model/node_health.hpp"

namespace flurm::api {

/// How many users avoid each GPU, by the name of its node and its number.
using GpuAvoiders = std::map<std::pair<std::string, std::uint32_t>, std::size_t>;
GpuAvoiders gpu_avoiders(const State& state, const conf::RecoveryPolicy& policy, TimeS now);

/// Calls `visit(gpu, job)` for each GPU of the node that a job has, also while that completes.
void for_gpus_in_use(const State& state, const model::Node& node,
                     const std::function<void(std::uint32_t, const model::Job&)>& visit);

struct GpuStatus {
  std::uint32_t number = 0;
  std::string_view word = "ok";  ///< or avoided, suspect, quarantined, drained
  std::string text{};
};

/// Those of the node that are not ok. Without `may_see_failures`, only those that are out of service.
std::vector<GpuStatus> gpu_problems(const State& state, const model::Node& node, const conf::RecoveryPolicy& policy,
                                    const GpuAvoiders& avoiders, bool may_see_failures, TimeS now);

/// All GPUs, or those of one node. Errors: invalid_node_name.
Result<Report> gpu_list(const State& state, const Viewer& viewer, const conf::RecoveryPolicy& policy,
                        std::string_view node, TimeS now);

}  // namespace flurm::api

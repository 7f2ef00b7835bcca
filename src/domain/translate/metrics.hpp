// translate/metrics.hpp — jobs, nodes and partitions counted, as slurmctld tells them to Prometheus.
//
// Names are those of Slurm's metrics/openmetrics (26.05), so that sites keep their dashboards.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "state/cluster_state.hpp"
#include "wire/msg/stats.hpp"

namespace flurm::ctld {

std::string job_metrics(const state::ClusterState& state);
std::string node_metrics(const state::ClusterState& state);
std::string partition_metrics(const state::ClusterState& state);
/// Jobs by user and by account. `user_name` may block.
std::string user_metrics(const state::ClusterState& state, const std::function<std::string(std::uint32_t)>& user_name);
/// What sdiag shows.
std::string scheduler_metrics(const wire::StatsResponse& statistics);

}  // namespace flurm::ctld

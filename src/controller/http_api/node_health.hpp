// http_api/node_health.hpp — suspect nodes, quarantines and checks, with their evidence. Any thread.
#pragma once
#include "conf/recovery_policy.hpp"
#include "http_api/records.hpp"

namespace flurm::api {

/// Adds `health` to the explanation of a node that exists.
void add_node_health(Report& report, const State& state, const Viewer& viewer, const conf::RecoveryPolicy& policy,
                     const model::Node& node, TimeS now);

/// The nodes that need attention: `flurm report nodes`.
Report node_health_list(const State& state, const conf::RecoveryPolicy& policy, TimeS now);

/// Adds `failed_nodes` to the explanation of a job: the nodes and GPUs on which its user's runs keep failing.
void add_failed_nodes(Report& report, const State& state, conf::PolicyMode mode, const model::Job& job, TimeS now);

/// For a run that failed on these nodes: a sentence if one of them, or one of its GPUs, was found bad during the run or
/// within a day of its end, and otherwise nothing. `gpus`: as in an attempt.
std::string verdict_on_nodes(const State& state, const Viewer& viewer, const std::string& nodes, TimeS start, TimeS end,
                             std::string_view gpus = {});

}  // namespace flurm::api

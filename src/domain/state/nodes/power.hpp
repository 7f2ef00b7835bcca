// state/nodes/power.hpp — nodes that are switched off while nobody needs them (docs/configure/power-saving.md).
//
//   on ──suspend──► powering_down ──off──► powered_down ──resume──► powering_up ──its daemon registers──► on
//                                               ▲                        │ late
//                                               └──retry── down ◄────────┘
//
// The leader says when (leader/nodes/power_plan.hpp, the command PowerNodes); what may happen at all is said here.
#pragma once
#include <cstdint>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// Seconds: as the node itself, the partition that gives it most, or the cluster says.
struct PowerTimes {
  std::uint32_t idle = kNoVal32;  ///< SuspendTime; kNoVal32 and kInfinite32: never
  std::uint16_t suspend = 0;      ///< SuspendTimeout
  std::uint16_t resume = 0;       ///< ResumeTimeout; kInfinite16: for ever
};
PowerTimes power_times(const ClusterState& state, const model::Node& node);

/// It is off, and a job or an administrator wants it on.
bool wants_power(const model::Node& node);
/// Nothing on it is in the way of switching it off.
bool may_suspend(const model::Node& node);
/// It is off, and down for no other reason than that its machine failed: the next one may do better.
bool may_retry(const ClusterState& state, const model::Node& node);

/// The job has its nodes, of which some were off, and has not begun.
inline bool waits_for_power(const model::Job& job) { return job.state.has(model::job_flag::power_up_node); }

// Internal to the room.

/// After nodes came, or power saving was turned on or off.
void follow_power_rule(ClusterState& state);
/// The node gets this configuration. A cloud node keeps the address of its machine unless the file names another one.
void configure_node(const ClusterState& state, model::Node& node, const model::NodeConfig& config);
/// scontrol update state=POWER_UP, POWER_DOWN and their kin.
void ask_for_power(ClusterState& state, model::NodeId id, std::uint32_t asked, std::uint32_t uid);
/// Its machine is gone.
void set_powered_down(const ClusterState& state, model::Node& node);
/// Its daemon has registered, though it was off or powering up.
void set_powered_up(const ClusterState& state, model::Node& node);
/// A job has started: it waits if any node of it, or of another component, is not on.
void await_power(ClusterState& state, JobId id);
/// Lets a job that waits for power begin, if all of these nodes are on now.
void begin_if_powered(ClusterState& state, JobId id);
/// Of a node that has never registered, jobs get counts of GPUs and the like. Now it is known which devices there are.
void name_devices(ClusterState& state, model::NodeId id);

}  // namespace flurm::state

// recovery/node_policy.hpp — which nodes and GPUs are reported or quarantined next, and which nodes are rebooted and
// checked.
#pragma once
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "base/persistent_map.hpp"
#include "conf/recovery_policy.hpp"
#include "model/node.hpp"
#include "model/node_health.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"

namespace flurm::recovery {

/// How the reasons of the drains begin. An administrator who sets another reason takes the node over.
inline constexpr std::string_view kQuarantineReason = "Quarantined: ", kCheckReason = "Waiting for a node check";

/// An empty record for a node that has none.
const model::NodeHealth& health_of(const model::Node& node);

bool is_quarantined(const model::Node& node);
bool is_draining_for_check(const model::Node& node);
std::uint32_t count_quarantined(const PersistentMap<model::Node>& nodes);
std::uint32_t count_quarantined_gpus(const PersistentMap<model::Node>& nodes);

/// It is in service, and has failed the jobs of several users while its node is neither a suspect nor in quarantine.
bool is_suspect_gpu(const model::Node& node, const model::GpuHealth& gpu, TimeS now);
/// The node's next check gets this GPU. A failed check keeps a GPU out of the following ones, unless an administrator
/// requests one.
bool is_checked_next(const model::NodeHealth& node, const model::GpuHealth& gpu);

/// Nobody else has taken the node out of service, except for its silence.
bool may_quarantine(const model::Node& node);
/// It has no job, and its daemon can launch one.
bool is_ready_for_check(const model::Node& node);

/// Why the node is a suspect; empty if it is none.
std::string suspicion(const model::Node& node, TimeS now);

struct NodeView {
  const PersistentMap<model::Node>& nodes;
  std::span<const std::shared_ptr<const model::Partition>> partitions;
  std::span<const std::shared_ptr<const model::Reservation>> reservations;
  const PersistentMap<model::Job>& planned;  ///< pending jobs for which backfill has chosen nodes
  TimeS checks_since;                        ///< when NodeCheck was first used; 0: not yet
  TimeS now;
};

/// The first partition of the rule that has the node; null if the rule does not cover it.
const model::Partition* check_partition(const conf::NodeCheckRule& rule, const NodeView& view, model::NodeId node);

/// By when the node's next check should have ended.
TimeS check_deadline(const conf::NodeCheckRule& rule, const NodeView& view, const model::Node& node);

struct NodePlan {
  std::vector<model::NodeAction> actions;  ///< without their shares
  std::uint32_t quarantine_max = 0;
};
NodePlan plan_nodes(const conf::RecoveryPolicy& policy, const NodeView& view);

}  // namespace flurm::recovery

// ctld/orders.hpp — the orders of administrators that concern the whole cluster, and those about the controllers
// (ctld/control.hpp carries them).
#pragma once
#include "ctld/control.hpp"
#include "ctld/core.hpp"

namespace flurm::ctld {

/// POST /api/drain {"reason"}, /api/resume, /api/cluster/reset-time, /api/cluster/accept-state, /api/backup and
/// /api/slurm-conf (answered with the file).
/// `core` must outlive `control`.
void add_orders(Control& control, Core& core);

/// POST /api/cluster/add {"name", "address"}, remove {"name"}, transfer-leadership {"name"}, force-election. `orders`
/// must outlive `control`.
void add_cluster_orders(Control& control, ClusterOrders& orders);

/// False for the commands that concern only the controller that receives them.
bool changes_cluster(std::string_view path);

}  // namespace flurm::ctld

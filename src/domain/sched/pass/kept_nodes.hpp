// sched/pass/kept_nodes.hpp — what jobs keep after a node failure acts as a reservation against jobs that keep none.
#pragma once
#include <memory>
#include <vector>

#include "sched/types/plan.hpp"

namespace flurm::sched {

/// Appends one reservation for each such job.
void reserve_kept_nodes(const View& view, TimeS now, std::vector<std::shared_ptr<const model::Reservation>>& all);

}  // namespace flurm::sched

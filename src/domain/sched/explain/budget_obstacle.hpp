// sched/explain/budget_obstacle.hpp — describes a budget that keeps a job waiting.
#pragma once
#include "budget/ledger.hpp"
#include "sched/types/explain.hpp"

namespace flurm::sched {

/// For a quote that its budget does not cover.
Obstacle budget_obstacle(const View& view, const budget::Quote& quote, std::string partition, TimeS now);
/// Whether the job's run has set something aside of the quote's budget.
bool has_set_aside(const budget::Ledger& ledger, JobId job, const budget::Quote& quote);

}  // namespace flurm::sched

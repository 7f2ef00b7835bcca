// handlers/submit/price.hpp — tells a user what a job that has not started will cost. Any thread.
#pragma once
#include "state/accounting/budgets.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// Of quotes for one job, the one that is covered least, or else takes the largest part of its budget. There is one.
const budget::Quote& tightest_quote(const std::vector<budget::Quote>& quotes);

/// One line with the price, what is available, and what happens if that is too little. `quotes` are those of
/// state::quote_request(), and not empty. `tasks`: of an array; 0 if their number is not known.
std::string price_text(const state::ClusterState& state, const model::Job& job,
                       const std::vector<budget::Quote>& quotes, std::uint32_t tasks, TimeS now);

/// The job as it will start once an empty budget has moved it to another QOS; or else as it is.
model::Job after_move_by_budget(const state::ClusterState& state, model::Job job, TimeS now);

/// Appends the line of price_text() to `words` if a budget covers the job's account.
void add_price(std::string& words, const state::ClusterState& state, const state::SubmitJob& command, TimeS now);

}  // namespace flurm::ctld

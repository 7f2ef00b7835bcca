// http_api/job_costs.hpp — what one job costs its budgets, for `flurm explain` and `flurm where`. Any thread.
#pragma once
#include "http_api/records.hpp"

namespace flurm::api {

/// The price of a job that has not started. The text is one line without its end; none if no budget applies.
/// `tasks`: as for ctld::price_text().
std::optional<Report> price_report(const State& state, const model::Job& job, std::uint32_t tasks, TimeS now);
/// Such as "costs up to 4 billing hours"; empty if it costs nothing.
std::string price_note(const State& state, const model::Job& job, TimeS now);
/// Why a budget would keep the job pending; empty if none would.
std::string budget_shortfall(const State& state, const model::Job& job, TimeS now);
/// A sentence on what the budgets of the job's account have available; empty if it has none.
std::string available_text(const State& state, const model::Job& job, TimeS now);

/// Adds the price of a pending job, and what the job's runs were charged, as far as the viewer may see that.
void add_costs(Report& report, const State& state, const Viewer& viewer, const model::Job& job, TimeS now);

}  // namespace flurm::api

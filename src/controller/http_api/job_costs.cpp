// http_api/job_costs.cpp — see job_costs.hpp.
#include "http_api/job_costs.hpp"

#include <fmt/ranges.h>

#include "handlers/submit/price.hpp"
#include "http_api/budget_access.hpp"

namespace flurm::api {
namespace {

std::string charge_text(const budget::Charge& charge, budget::Amount so_far) {
  const auto& [account, tres] = charge.budget;
  const budget::Costs& settled = charge.settled;
  std::vector<std::string> parts;
  if (charge.is_open)
    parts.push_back(fmt::format("this run has cost {} so far, of {} set aside", budget::amount_text(so_far, tres),
                                budget::hours_text(budget::sum_of(charge.draws))));
  if (!charge.is_open || settled.charged != 0)
    parts.push_back(fmt::format("{} charged{}", budget::amount_text(settled.charged, tres),
                                charge.is_open ? " for earlier runs" : ""));
  if (settled.refunded != 0)
    parts.push_back(fmt::format("{} refunded, because a node failed", budget::amount_text(settled.refunded, tres)));
  if (settled.waived != 0)
    parts.push_back(fmt::format("{} waived, because the budget was empty", budget::amount_text(settled.waived, tres)));
  return fmt::format("Account {}: {}.", account, fmt::join(parts, "; "));
}

/// Returns the lines of the text.
std::string add_charges(Json& json, const budget::JobCharges& charges, std::int64_t run_s) {
  Json list = Json::list();
  std::string lines;
  for (const budget::Charge& charge : charges.charges) {
    const budget::Amount so_far = charge.is_open ? charges.cost_so_far(charge, run_s) : 0;
    const bool is_free = so_far == 0 && charge.draws.empty() && charge.settled == budget::Costs();
    if (is_free && charges.charges.size() > 1) continue;  // such as a budget of GPUs, for a job without any
    const std::string text = charge_text(charge, so_far);
    list.add(Json::object()
                 .set("account", charge.budget.first)
                 .set("tres", charge.budget.second)
                 .set("set_aside_seconds", budget::sum_of(charge.draws))
                 .set("so_far_seconds", so_far)
                 .set("charged_seconds", charge.settled.charged)
                 .set("refunded_seconds", charge.settled.refunded)
                 .set("waived_seconds", charge.settled.waived)
                 .set("text", text));
    lines += "  " + printable(text) + "\n";
  }
  json.set("charges", list);
  return lines;
}

}  // namespace

std::optional<Report> price_report(const State& state, const model::Job& job, std::uint32_t tasks, TimeS now) {
  const std::vector<budget::Quote> quotes = state::quote_request(state, job, now);
  if (quotes.empty()) return std::nullopt;
  Json list = Json::list();
  for (const budget::Quote& quote : quotes)
    list.add(Json::object()
                 .set("account", quote.budget->terms().account)
                 .set("tres", quote.budget->terms().tres)
                 .set("price_seconds", quote.price == budget::kAmountMax ? std::nullopt : std::optional(quote.price))
                 .set("available_seconds", quote.funds.available())
                 .set("covered", quote.cover() == budget::Cover::enough));
  const std::string text = ctld::price_text(state, job, quotes, tasks, now);
  return Report{Json::object().set("text", text).set("budgets", list), text};
}

std::string price_note(const State& state, const model::Job& job, TimeS now) {
  const std::vector<budget::Quote> quotes = state::quote_request(state, job, now);
  if (quotes.empty()) return "";
  const budget::Quote& quote = ctld::tightest_quote(quotes);
  return quote.price == 0 ? "" : "costs up to " + budget::amount_text(quote.price, quote.budget->terms().tres);
}

std::string budget_shortfall(const State& state, const model::Job& job, TimeS now) {
  const std::vector<budget::Quote> quotes = state::quote_request(state, job, now);
  const budget::Quote* worst = budget::worst_shortfall(quotes);
  if (!worst) return "";
  const budget::Terms& terms = worst->budget->terms();
  return fmt::format("the {} budget of account {} has too little available", terms.tres, terms.account);
}

std::string available_text(const State& state, const model::Job& job, TimeS now) {
  std::vector<std::string> parts;
  for (const budget::Quote& quote : state::quote_request(state, job, now)) {
    const budget::Terms& terms = quote.budget->terms();
    parts.push_back(
        fmt::format("{} of account {}", budget::amount_text(quote.funds.available(), terms.tres), terms.account));
  }
  return parts.empty() ? "" : fmt::format("Available to your jobs: {}.", fmt::join(parts, "; "));
}

void add_costs(Report& report, const State& state, const Viewer& viewer, const model::Job& job, TimeS now) {
  if (!state.budgets || !viewer.may(Action::view_usage, job)) return;
  std::string lines;
  if (job.state.pending() && BudgetAccess(state, viewer).sees_budgets_of(job, now))
    if (const auto price = price_report(state, job, job.pending_count(), now)) {
      report.json.set("price", price->json);
      lines = "  " + price->text + "\n";
    }
  if (const budget::JobCharges* charges = state.budgets->charges_of(job.id))
    lines += add_charges(report.json, *charges, job.run_time(now));
  if (!lines.empty()) report.text += "\nBudget\n" + lines;
}

}  // namespace flurm::api

// budget/price.cpp — see price.hpp.
#include "budget/price.hpp"

#include <algorithm>
#include <cmath>

#include "acct/limit_reason.hpp"
#include "acct/policy.hpp"
#include "fmt/core.h"
#include "model/run_length.hpp"

namespace flurm::budget {
namespace {

const acct::Tres* tres_of(const Terms& terms, const acct::Books& books) {
  const std::string_view name = terms.tres;
  const std::size_t slash = std::min(name.find('/'), name.size());
  return books.find_tres(name.substr(0, slash), name.substr(std::min(slash + 1, name.size())));
}

}  // namespace

std::int64_t longest_run_s(std::uint32_t time_limit, const model::Settings& settings,
                           const model::Partition* partition) {
  if (time_limit >= kNoVal32) return kNoTimeLimit;
  const std::uint32_t over = model::over_time_minutes(settings, partition);
  // Even a limit of 0 lets a job run for a moment.
  return (std::int64_t{std::max(time_limit, 1U)} + (over == kInfinite16 ? 0 : over)) * 60;
}

double rate_of(const Demand& demand, const Terms& terms, const acct::Books& books) {
  if (const acct::Qos* qos = books.qos.find(demand.qos); qos && qos->name == terms.qos) return 0;
  const acct::Tres* tres = tres_of(terms, books);
  const auto count = tres ? demand.tres.find(tres->id) : demand.tres.end();
  if (count == demand.tres.end()) return 0;
  return static_cast<double>(count->second) * acct::usage_factor(books, {.qos = demand.qos});
}

Amount price_of(double rate, std::int64_t seconds) {
  if (!(rate > 0) || seconds == 0) return 0;
  const double price = rate * static_cast<double>(seconds);
  return seconds == kNoTimeLimit || price >= static_cast<double>(kAmountMax) ? kAmountMax : std::llround(price);
}

Quote quote_of(const Budget& budget, const Funds& funds, const acct::Books& books, const Demand& demand) {
  return {&budget, price_of(rate_of(demand, budget.terms(), books), demand.seconds), funds, demand.qos};
}

Cover Quote::cover() const {
  if (price == kAmountMax) return Cover::no_time_limit;
  if (price > funds.remaining()) return Cover::empty;
  return price > funds.available() ? Cover::set_aside : Cover::enough;
}

std::uint32_t pending_reason(const Quote& quote, const acct::Books& books) {
  using enum acct::TresLimit;
  const acct::Tres* tres = tres_of(quote.budget->terms(), books);
  return acct::limit_reason(quote.cover() == Cover::set_aside ? assoc_grp_run_mins : assoc_grp_mins,
                            tres ? tres->id : acct::tres_billing, tres ? tres->type : "billing");
}

std::string shortfall_text(const Quote& quote) {
  const Terms& terms = quote.budget->terms();
  const std::string budget = fmt::format("the {} budget of account {}", terms.tres, terms.account);
  switch (quote.cover()) {
    case Cover::no_time_limit:
      return fmt::format("The job needs a time limit (--time), because it is charged to {}.", budget);
    case Cover::set_aside:
      return fmt::format("Running jobs have set aside too much of {}.", budget);
    default:
      return fmt::format("The job can cost more than what remains of {}.", budget);
  }
}

}  // namespace flurm::budget

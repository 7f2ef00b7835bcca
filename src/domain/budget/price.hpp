// budget/price.hpp — what a run costs a budget, and whether the budget covers that.
#pragma once
#include "acct/tres.hpp"
#include "budget/budget.hpp"
#include "model/partition.hpp"

namespace flurm::budget {

inline constexpr std::int64_t kNoTimeLimit = -1;

/// A run, or the rest of one, as far as budgets look at it.
struct Demand {
  std::uint32_t assoc = 0, qos = 0;
  std::string_view account;  ///< used only if the association is not known
  acct::TresCounts tres;
  std::int64_t seconds = kNoTimeLimit;  ///< at most
};

/// The time limit, in minutes, and OverTimeLimit unless that is unlimited. `partition` may be null.
std::int64_t longest_run_s(std::uint32_t time_limit, const model::Settings& settings,
                           const model::Partition* partition);

/// The cost of a second: the amount of the budget's TRES, times the UsageFactor of the QOS.
double rate_of(const Demand& demand, const Terms& terms, const acct::Books& books);
/// kAmountMax for kNoTimeLimit, unless the rate is 0.
Amount price_of(double rate, std::int64_t seconds);

/// Later ones are worse.
enum class Cover : std::uint8_t {
  enough,
  set_aside,      ///< It would be enough without what running jobs have set aside.
  empty,          ///< The price is more than what remains.
  no_time_limit,  ///< The run has no worst case.
};

struct Quote {
  const Budget* budget = nullptr;  ///< in the ledger that gave the quote, and not advanced
  Amount price = 0;
  Funds funds;
  std::uint32_t qos = 0;  ///< of the demand

  Cover cover() const;
};

Quote quote_of(const Budget& budget, const Funds& funds, const acct::Books& books, const Demand& demand);

/// The number of the pending reason for a quote that is not covered: Slurm's for GrpTRESRunMins while running jobs are
/// in the way, and otherwise that for GrpTRESMins.
std::uint32_t pending_reason(const Quote& quote, const acct::Books& books);
/// A sentence on why a quote is not covered. It names the account, but no amount.
std::string shortfall_text(const Quote& quote);

}  // namespace flurm::budget

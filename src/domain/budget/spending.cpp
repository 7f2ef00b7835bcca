// budget/spending.cpp — see spending.hpp.
#include "budget/spending.hpp"

namespace flurm::budget {

std::vector<Quote> Spending::quote(const Demand& demand) const {
  std::vector<Quote> quotes;
  for (const Budget* budget : ledger_.covering(books_, demand.assoc, demand.account, now_)) {
    const auto [funds, is_new] = funds_.try_emplace(budget);
    if (is_new) funds->second = ledger_.funds_of(*budget, now_);
    quotes.push_back(quote_of(*budget, funds->second, books_, demand));
  }
  return quotes;
}

void Spending::take(const Demand& demand) {
  for (const Quote& each : quote(demand)) funds_[each.budget].set_aside += std::min(each.price, each.funds.available());
}

}  // namespace flurm::budget

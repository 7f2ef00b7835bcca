// budget/spending.hpp — the budgets within one scheduling pass: the ledger, less what the pass has started.
#pragma once
#include <map>

#include "budget/ledger.hpp"

namespace flurm::budget {

class Spending {
 public:
  /// Both must outlive this object.
  Spending(const Ledger& ledger, const acct::Books& books, TimeS now) : ledger_(ledger), books_(books), now_(now) {}

  /// As Ledger::quote().
  std::vector<Quote> quote(const Demand& demand) const;
  /// As Ledger::moves_to().
  bool moves_to(std::uint32_t qos, std::uint32_t assoc) const { return ledger_.moves_to(qos, books_, assoc, now_); }
  /// The run starts, and sets its worst case aside.
  void take(const Demand& demand);

 private:
  const Ledger& ledger_;
  const acct::Books& books_;
  TimeS now_;
  mutable std::map<const Budget*, Funds> funds_;  // of the budgets that were asked; their order decides nothing
};

}  // namespace flurm::budget

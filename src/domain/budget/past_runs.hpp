// budget/past_runs.hpp — sums up the runs that accounting has recorded since a backup, for a restored ledger.
#pragma once
#include <map>
#include <tuple>

#include "budget/ledger.hpp"

namespace flurm::budget {

struct PastRun {
  Demand demand;  ///< with its elapsed time
  std::string user;
  TimeS start;
  bool is_refunded = false;
};

class PastRuns {
 public:
  /// Both must outlive this object.
  PastRuns(const Ledger& ledger, const acct::Books& books, TimeS now) : ledger_(ledger), books_(books), now_(now) {}

  void add(const PastRun& run);
  /// For Ledger::charge_past().
  std::vector<PastCosts> sums() const;

 private:
  const Ledger& ledger_;
  const acct::Books& books_;
  TimeS now_;
  std::map<std::tuple<Key, Spender, TimeS>, Costs> sums_;
};

}  // namespace flurm::budget

// budget/ledger.hpp — all budgets of a cluster, and what each job holds of them. A copy costs a few pointers.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "base/persistent_map.hpp"
#include "base/shared_map.hpp"
#include "budget/price.hpp"

namespace flurm::budget {

/// The content of the command ChangeBudgets.
struct Change {
  std::uint64_t revision = 0;  ///< of the ledger from which it was made
  std::vector<Terms> put;      ///< new budgets, and the whole new terms of existing ones
  std::vector<Key> removed;
};

/// What one job has to do with one budget.
struct Charge {
  Key budget;
  Costs settled;  ///< of the runs that are over
  // Of the present run.
  bool is_open = false;
  double rate = 0;
  Amount accrued = 0;  ///< before JobCharges::rate_since_s
  Draws draws;
};

struct JobCharges {
  JobId job;
  std::int64_t rate_since_s = 0;  ///< the run time at which the present rates began
  std::vector<Charge> charges;

  bool is_open() const;
  /// What the present run has cost a budget after running for `run_s`.
  Amount cost_so_far(const Charge& charge, std::int64_t run_s) const;
};

/// Runs that accounting has recorded, but the ledger has not seen.
struct PastCosts {
  Key budget;
  Spender spender;
  Costs costs;       ///< `charged` is their cost, of which the budget may cover only a part.
  TimeS late_since;  ///< 0, or the month in which they started, if a period of that time has ended
};

class Ledger {
 public:
  static constexpr std::size_t kBudgetsMax = 100'000;
  using Budgets = SharedMap<Key, std::shared_ptr<const Budget>>;

  /// Removed ones too. None is advanced: see Budget::at().
  const Budgets& budgets() const { return budgets_; }
  const Budget* find(const Key& key) const;
  /// Grows with each change().
  std::uint64_t revision() const { return revision_; }
  /// Null: the job was never charged.
  const JobCharges* charges_of(JobId job) const { return jobs_.find(job.v); }

  /// The budgets in force of the association's account and of those above it, the nearest first. `account` stands in
  /// for an association that is not known.
  std::vector<const Budget*> covering(const acct::Books& books, std::uint32_t assoc, std::string_view account,
                                      TimeS now) const;
  /// Whether one of those moves jobs to `qos` when it is empty. The association then needs no access to that QOS.
  bool moves_to(std::uint32_t qos, const acct::Books& books, std::uint32_t assoc, TimeS now) const;
  /// As Budget::funds_at(), but nothing is available while the ledger lacks charges.
  Funds funds_of(const Budget& budget, TimeS now) const;
  /// One for each of the covering budgets. The run can start if all cover it.
  std::vector<Quote> quote(const acct::Books& books, const Demand& demand, TimeS now) const;
  /// The same for a job that has run for `run_s`, with the further price if the rest of its run were `demand`.
  std::vector<Quote> quote_rest(JobId job, std::int64_t run_s, const acct::Books& books, const Demand& demand,
                                TimeS now) const;

  /// Errors: outdated, einval. The ledger is then in an unspecified state.
  Result<void> change(const Change& change, TimeS now);
  /// See Budget::rewind().
  void rewind(TimeS now);

  /// After a restore, until the runs since the backup are charged.
  bool lacks_charges() const { return lacks_charges_; }
  void set_lacks_charges(bool lacks) { lacks_charges_ = lacks; }

  /// The job's new run is charged to these budgets. Call set_rates() next.
  void open_run(JobId job, const std::vector<const Budget*>& budgets);
  /// From the run time `run_s` on, the rest of the run is `demand`. Sets its worst case aside, as far as that is
  /// available. With `is_repriced` false, only its time has changed.
  void set_rates(JobId job, std::int64_t run_s, const acct::Books& books, const Demand& demand, bool is_repriced,
                 TimeS now);
  /// The run has ended after `run_s`. Only its cost stays set aside.
  void stop_run(JobId job, std::int64_t run_s, TimeS now);
  /// Charges or refunds a run that has stopped. Returns the budgets whose coordinators are to be warned.
  std::vector<Key> settle_run(JobId job, const Spender& spender, bool is_refunded, TimeS now);
  void charge_past(const PastCosts& past, TimeS now);
  void forget(JobId job) { jobs_.erase(job.v); }

  friend void fields(codec::Archive& ar, Ledger& ledger);

 private:
  /// Calls `change` with the budget, advanced to `now`. It is made if there is none.
  void edit(const Key& key, TimeS now, const std::function<void(Budget&)>& change);
  /// Calls `change` for each open charge of the job, and then sets JobCharges::rate_since_s.
  void edit_run(JobId job, std::int64_t rate_since_s, TimeS now,
                const std::function<void(const JobCharges&, Charge&, Budget&)>& change);

  Budgets budgets_;
  PersistentMap<JobCharges> jobs_;  // by job ID, until the job is purged
  std::uint64_t revision_ = 0;
  bool lacks_charges_ = false;
};

/// The first of the quotes that are covered least; null if all are covered.
const Quote* worst_shortfall(const std::vector<Quote>& quotes);

void fields(codec::Archive& ar, Change& change);
void fields(codec::Archive& ar, Charge& charge);
void fields(codec::Archive& ar, JobCharges& charges);
void fields(codec::Archive& ar, PastCosts& past);

}  // namespace flurm::budget

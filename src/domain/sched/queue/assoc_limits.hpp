// sched/queue/assoc_limits.hpp — the limits of accounting within one scheduling pass: what runs, and what the pass has started,
// against associations and QOS.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "acct/fair_share.hpp"
#include "acct/policy.hpp"
#include "acct/running.hpp"
#include "budget/spending.hpp"
#include "model/tres.hpp"
#include "sched/queue/queue.hpp"
#include "sched/select/cluster.hpp"
#include "sched/types/plan.hpp"

namespace flurm::sched {

class AssocLimits {
 public:
  /// Where AccountingStorageEnforce does not ask for associations nothing is ever in the way. `running` is brought up
  /// to the view; it, `view` and `cluster` must outlive this.
  AssocLimits(const View& view, const Cluster& cluster, acct::Running& running, TimeS now);

  /// Why the job may not start there now, whatever it would get; none when it may.
  model::JobReason before(const QueuedJob& queued, std::size_t partition);
  model::JobReason before(const model::Job& job, std::size_t partition) const;
  /// The same with what it would get.
  model::JobReason after(const model::Job& job, std::size_t partition, const Holding& holding) const;
  /// The same with what it asks for, where no place is found for it: a job that a limit stops reserves no nodes, so that
  /// others need not wait for it.
  model::JobReason unplaced(const model::Job& job, std::size_t partition) const;
  /// Every limit of which these three tell only the first. `holding` is null where no place is found.
  std::vector<acct::Breach> breaches(const model::Job& job, std::size_t partition, const Holding* holding) const;
  /// What the job would cost each of its budgets. `holding` is null where no place is found.
  std::vector<budget::Quote> quotes(const model::Job& job, std::size_t partition, const Holding* holding) const;
  /// No more nodes than these where it may do with fewer.
  std::uint64_t nodes_at_most(const model::Job& job, std::size_t partition) const;
  /// See acct::Policy::node_limits().
  std::vector<acct::NodeLimit> node_limits(const model::Job& job, std::size_t partition) const;
  /// The job's QOS has no time reserved for it by backfill (NoReserve).
  bool reserves_nothing(const model::Job& job) const;
  /// MinPrioThreshold of its QOS or association; 0: none.
  std::uint32_t priority_threshold(const model::Job& job, std::size_t partition) const;
  bool enforces_limits() const { return policy_.has_value(); }
  /// Changes with each begin().
  std::uint64_t version() const { return policy_ ? policy_->version() : 0; }
  /// It starts.
  void begin(const model::Job& job, std::size_t partition, const Holding& holding);

 private:
  /// Its association's fair share is below what its QOS asks for (UsageThreshold with EnforceUsageThreshold).
  bool uses_too_much(const model::Job& job) const;
  acct::Claimant claim_of(const model::Job& job, std::size_t partition, const model::Amounts& amounts) const;
  acct::Claimant claim_of(const model::Job& job, std::size_t partition, const Holding& holding) const;
  budget::Demand demand_of(const model::Job& job, std::size_t partition, const acct::Claimant& claim) const;
  /// The limit, or else the budget, that does not admit the claim.
  model::JobReason check(const model::Job& job, std::size_t partition, const acct::Claimant& claim) const;

  const Cluster& cluster_;
  const model::Settings& settings_;
  TimeS now_;
  std::optional<budget::Spending> spending_;  // where there are budgets
  std::shared_ptr<const acct::Books> books_;  // null: there is no accounting
  bool needs_association_ = false, needs_qos_ = false;
  acct::FairShares shares_;                   // by association, where a QOS has a threshold of usage
  std::optional<acct::Policy> policy_;        // where limits are enforced
  std::vector<std::uint32_t> partition_qos_;  // by partition

  /// What before() has said, which holds as long as nothing starts.
  struct Known {
    std::uint64_t at = kInfinite64;  // Policy::version()
    model::JobReason reason = model::JobReason::none;
  };
  std::map<std::uint32_t, std::vector<Known>> known_;  // by the partition's QOS, and QueuedJob::claim_kind
};

}  // namespace flurm::sched

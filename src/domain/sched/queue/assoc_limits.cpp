// sched/queue/assoc_limits.cpp — see assoc_limits.hpp.
#include "sched/queue/assoc_limits.hpp"

#include <algorithm>

#include "acct/claim.hpp"
#include "acct/relative_qos.hpp"
#include "model/run_length.hpp"

namespace flurm::sched {

using model::JobReason;
namespace enforce = model::enforce_flag;

namespace {

bool has_threshold(const acct::Qos& qos) {
  return !qos.deleted && (qos.flags & acct::qos_flag::enforce_usage_thres) && qos.usage_thres != acct::Qos::kNoFactor;
}

}  // namespace

AssocLimits::AssocLimits(const View& view, const Cluster& cluster, acct::Running& running, TimeS now)
    : cluster_(cluster), settings_(view.settings), now_(now), books_(view.books) {
  const model::Settings& settings = view.settings;
  if (!books_) return;
  if (view.budgets) spending_.emplace(*view.budgets, *books_, now);
  needs_association_ = settings.enforce & (enforce::assocs | enforce::limits);
  if (!needs_association_) return;
  needs_qos_ = settings.enforce & enforce::qos;
  if (std::ranges::any_of(books_->qos.rows(), [](const auto& row) { return has_threshold(*row.second); }))
    shares_ = acct::fair_shares(*books_, view.assoc_usage, settings.priority);
  if (!(settings.enforce & enforce::limits)) return;
  for (const PartitionInfo& info : cluster.partitions())
    partition_qos_.push_back(acct::partition_qos(*books_, info.config.get()));
  policy_.emplace(acct::with_absolute_limits(books_, view.partitions, view.nodes, settings), view.assoc_usage,
                  view.qos_usage, settings.enforce & enforce::safe);
  running.update(books_, view.active, settings, [&](std::string_view name) { return cluster.partition_named(name); });
  policy_->count_in(running, now);
}

bool AssocLimits::uses_too_much(const model::Job& job) const {
  const acct::Qos* qos = shares_.empty() ? nullptr : books_->qos.find_live(job.qos);
  if (!qos || !has_threshold(*qos)) return false;
  const acct::FairShare* share = shares_.find(job.assoc);
  return share && share->factor < qos->usage_thres;
}

JobReason AssocLimits::before(const QueuedJob& queued, std::size_t partition) {
  if (!needs_association_) return JobReason::none;
  std::vector<Known>& all = known_[policy_ ? partition_qos_[partition] : 0];
  if (all.size() <= queued.claim_kind) all.resize(queued.claim_kind + 1);
  Known& known = all[queued.claim_kind];
  if (known.at != version()) known = {version(), before(*queued.job, partition)};
  return known.reason;
}

JobReason AssocLimits::before(const model::Job& job, std::size_t partition) const {
  if (!needs_association_) return JobReason::none;
  const acct::Assoc* assoc = books_->assocs().find_live(job.assoc);
  if (!assoc) return JobReason::invalid_account;
  if (needs_qos_) {
    // Its association may have lost the QOS since it was submitted.
    const bool may_use = job.qos_by_operator || std::ranges::find(assoc->qos, job.qos) != assoc->qos.end() ||
                         (spending_ && spending_->moves_to(job.qos, job.assoc));
    if (!may_use || !books_->qos.find_live(job.qos)) return JobReason::invalid_qos;
  }
  if (uses_too_much(job)) return JobReason::qos_usage_threshold;
  if (!policy_) return JobReason::none;
  return static_cast<JobReason>(policy_->before(acct::claimant(job, partition_qos_[partition])));
}

acct::Claimant AssocLimits::claim_of(const model::Job& job, std::size_t partition, const model::Amounts& amounts) const {
  const model::Partition& config = *cluster_.partitions()[partition].config;
  acct::Claimant claim = acct::claimant(job, policy_ ? partition_qos_[partition] : 0);
  claim.time_limit = model::time_limit_in(job, config);
  claim.tres = acct::count_tres(*books_, amounts, &config, settings_.priority.flags);
  return claim;
}

acct::Claimant AssocLimits::claim_of(const model::Job& job, std::size_t partition, const Holding& holding) const {
  model::Amounts amounts{.nodes = holding.shares.size(), .gres = {}, .licenses = job.request->licenses};
  amounts.buffer_mib = model::buffer_mib(job.buffer.get());
  for (const Share& share : holding.shares) {
    amounts.cpus += share.cpus;
    amounts.memory_mib += share.memory_mib;
    for (const model::GresShare& gres : share.gres) amounts.gres.push_back({gres.name, gres.type, gres.used_up()});
  }
  acct::Claimant claim = claim_of(job, partition, amounts);
  for (const Share& share : holding.shares) claim.nodes.push_back(cluster_.node(share.node).id);
  return claim;
}

budget::Demand AssocLimits::demand_of(const model::Job& job, std::size_t partition, const acct::Claimant& claim) const {
  const model::Partition& config = *cluster_.partitions()[partition].config;
  return {.assoc = job.assoc,
          .qos = job.qos,
          .account = job.request->account.str(),
          .tres = claim.tres,
          .seconds = budget::longest_run_s(model::time_limit_at_start(job, config, now_), settings_, &config)};
}

JobReason AssocLimits::check(const model::Job& job, std::size_t partition, const acct::Claimant& claim) const {
  // An empty budget comes first, because the job may move to another QOS for it.
  const auto quotes = spending_ ? spending_->quote(demand_of(job, partition, claim)) : std::vector<budget::Quote>();
  const budget::Quote* shortfall = budget::worst_shortfall(quotes);
  if (shortfall) return static_cast<JobReason>(budget::pending_reason(*shortfall, *books_));
  return policy_ ? static_cast<JobReason>(policy_->after(claim)) : JobReason::none;
}

std::vector<budget::Quote> AssocLimits::quotes(const model::Job& job, std::size_t partition, const Holding* holding) const {
  if (!spending_) return {};
  const acct::Claimant claim = holding ? claim_of(job, partition, *holding)
                                       : claim_of(job, partition, model::asked_amounts(job, settings_.gres_types));
  return spending_->quote(demand_of(job, partition, claim));
}

JobReason AssocLimits::after(const model::Job& job, std::size_t partition, const Holding& holding) const {
  if (!policy_ && !spending_) return JobReason::none;
  return check(job, partition, claim_of(job, partition, holding));
}

JobReason AssocLimits::unplaced(const model::Job& job, std::size_t partition) const {
  if (!policy_ && !spending_) return JobReason::none;
  acct::Claimant claim = claim_of(job, partition, model::asked_amounts(job, settings_.gres_types));
  claim.may_spread = !job.request->tres_per_job.empty() && job.request->max_nodes != job.request->min_nodes;
  return check(job, partition, claim);
}

std::vector<acct::Breach> AssocLimits::breaches(const model::Job& job, std::size_t partition, const Holding* holding) const {
  std::vector<acct::Breach> all;
  if (!policy_) return all;
  policy_->before(acct::claimant(job, partition_qos_[partition]), &all);
  policy_->after(holding ? claim_of(job, partition, *holding)
                         : claim_of(job, partition, model::asked_amounts(job, settings_.gres_types)),
                 &all);
  return all;
}

std::uint64_t AssocLimits::nodes_at_most(const model::Job& job, std::size_t partition) const {
  return policy_ ? policy_->nodes_at_most(acct::claimant(job, partition_qos_[partition])) : kInfinite64;
}

std::vector<acct::NodeLimit> AssocLimits::node_limits(const model::Job& job, std::size_t partition) const {
  return policy_ ? policy_->node_limits(acct::claimant(job, partition_qos_[partition])) : std::vector<acct::NodeLimit>();
}

bool AssocLimits::reserves_nothing(const model::Job& job) const {
  return needs_association_ && (acct::qos_flags(*books_, job.qos) & acct::qos_flag::no_reserve);
}

std::uint32_t AssocLimits::priority_threshold(const model::Job& job, std::size_t partition) const {
  return policy_ ? policy_->least_priority_that_reserves(acct::claimant(job, partition_qos_[partition])) : 0;
}

void AssocLimits::begin(const model::Job& job, std::size_t partition, const Holding& holding) {
  if (!policy_ && !spending_) return;
  const acct::Claimant claim = claim_of(job, partition, holding);
  if (policy_) policy_->begin(claim);
  if (spending_) spending_->take(demand_of(job, partition, claim));
}

}  // namespace flurm::sched

// acct/loans.cpp — see loans.hpp.
#include "acct/loans.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "acct/claim.hpp"
#include "acct/promotion.hpp"

namespace flurm::acct {
namespace {

/// What some jobs hold together. A node counts once.
class HeldTogether {
 public:
  void add(const Claimant& job) {
    ++jobs_;
    for (const auto& [id, count] : job.tres) tres_[id] += count;
    nodes_.insert(job.nodes.begin(), job.nodes.end());
    if (!nodes_.empty()) tres_[tres_node] = nodes_.size();
  }
  const TresCounts& tres() const { return tres_; }
  std::uint32_t jobs() const { return jobs_; }

 private:
  TresCounts tres_;
  std::set<std::uint32_t> nodes_;
  std::uint32_t jobs_ = 0;
};

struct HeldByAccount {
  std::map<std::uint32_t, HeldTogether> by_lender;
  HeldTogether borrowed;
};

struct LendingQos {
  std::set<std::uint32_t> lenders, borrowers;
};

LendingQos find_lending_qos(const Books& books) {
  LendingQos found;
  for (const auto& [id, qos] : books.qos.rows()) {
    if (qos->deleted || (qos->max_tres_pa.empty() && qos->grp_tres.empty())) continue;
    for (const std::uint32_t other : qos->preempt) {
      if (other == id || !books.qos.find_live(other)) continue;
      found.lenders.insert(id);
      found.borrowers.insert(other);
    }
  }
  return found;
}

Quota quota_of(const Qos& qos, const HeldTogether& held, bool has_other_accounts) {
  Quota quota{.qos = qos.name, .limit = qos.max_tres_pa, .used = held.tres()};
  for (const auto& [id, count] : qos.grp_tres) {
    if (const auto own = quota.limit.find(id); own != quota.limit.end() && own->second <= count) continue;
    quota.limit[id] = count;
    quota.is_shared = has_other_accounts;
  }
  return quota;
}

}  // namespace

std::vector<AccountLoans> account_loans(const Books& books, const model::Settings& settings,
                                        const PersistentMap<model::Job>& active,
                                        const Running::PartitionNamed& partition_named) {
  const bool has_limits = settings.enforce & model::enforce_flag::limits;
  if (!has_limits || !preempts_by_qos(settings)) return {};
  const LendingQos lending = find_lending_qos(books);
  if (lending.lenders.empty()) return {};

  std::map<std::string, HeldByAccount> accounts;
  for (const auto& [id, assoc] : books.assocs().rows()) {
    if (assoc->deleted || assoc->user.empty()) continue;
    for (const std::uint32_t qos : assoc->qos)
      if (lending.lenders.contains(qos)) accounts[assoc->account].by_lender.try_emplace(qos);
  }
  active.for_each([&](std::uint64_t, const auto& job) {
    const bool is_own = lending.lenders.contains(job->qos);
    if (!counts_as_running(*job) || !(is_own || lending.borrowers.contains(job->qos))) return true;
    HeldByAccount& held = accounts[job->request->account.str()];
    (is_own ? held.by_lender[job->qos] : held.borrowed)
        .add(holder(books, *job, settings, partition_named(job->partition)));
    return true;
  });

  std::map<std::uint32_t, std::size_t> accounts_of_qos;
  for (const auto& [name, held] : accounts)
    for (const auto& [qos, used] : held.by_lender) ++accounts_of_qos[qos];
  std::vector<AccountLoans> all;
  all.reserve(accounts.size());
  for (const auto& [name, held] : accounts) {
    AccountLoans& loans = all.emplace_back(AccountLoans{name, {}, held.borrowed.tres(), held.borrowed.jobs()});
    for (const auto& [qos, used] : held.by_lender)
      loans.quotas.push_back(quota_of(*books.qos.find(qos), used, accounts_of_qos[qos] > 1));
  }
  return all;
}

}  // namespace flurm::acct

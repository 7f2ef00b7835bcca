// acct/running.cpp — see running.hpp.
#include "acct/running.hpp"

#include "acct/claim.hpp"
#include "acct/same_books.hpp"
#include "acct/taken.hpp"

namespace flurm::acct {

std::uint64_t RunningJobs::held(std::uint32_t tres) const {
  return tres == tres_node ? nodes_.size() : amount(held_, tres);
}

std::uint64_t RunningJobs::still_to_run_s(std::uint32_t tres, TimeS now) const {
  if (summed_at_ != now) {
    summed_at_ = now;
    to_run_s_.clear();
    for (const auto& [id, each] : jobs_) sum_up(*each, true);
  }
  return amount(to_run_s_, tres);
}

void RunningJobs::sum_up(const Counted& counted, bool more) const {
  if (!summed_at_) return;
  const std::uint64_t seconds = counted_s(counted.claim, remaining_s(*counted.job, *summed_at_), counted.usage_factor);
  for (const auto& [kind, count] : counted.claim.tres) {
    std::uint64_t& sum = to_run_s_[kind];
    sum = more ? sum + count * seconds : sum - count * seconds;
  }
}

void RunningJobs::add(const Counted& counted) {
  jobs_.emplace(counted.job->id.v, &counted);
  for (const auto& [kind, count] : counted.claim.tres) held_[kind] += count;
  for (const std::uint32_t node : counted.claim.nodes) ++nodes_[node];
  sum_up(counted, true);
}

void RunningJobs::remove(const Counted& counted) {
  jobs_.erase(counted.job->id.v);
  for (const auto& [kind, count] : counted.claim.tres) held_[kind] -= count;
  for (const std::uint32_t node : counted.claim.nodes)
    if (--nodes_[node] == 0) nodes_.erase(node);
  sum_up(counted, false);
}

void Running::update(const std::shared_ptr<const Books>& books, const PersistentMap<model::Job>& active,
                     const model::Settings& settings, const PartitionNamed& partition_named) {
  if (!same_for_jobs(books, books_)) clear();
  books_ = books;
  PersistentMap<model::Job>::diff(active_, active, [&](std::uint64_t, const auto& before, const auto& after) {
    if (before) remove(before->id.v);
    if (!after || !counts_as_running(*after)) return;
    RunningJobs::Counted& counted = counted_[after->id.v];
    counted.job = after;
    counted.claim = holder(*books_, *after, settings, partition_named(after->partition));
    counted.usage_factor = usage_factor(*books_, counted.claim);
    add_to_scopes(counted);
  });
  active_ = active;
}

void Running::remove(std::uint32_t id) {
  const auto at = counted_.find(id);
  if (at == counted_.end()) return;
  remove_from_scopes(at->second);
  counted_.erase(at);
}

void Running::add_to_scopes(const RunningJobs::Counted& counted) {
  for (const std::uint64_t scope : scopes_of(*books_, counted.claim)) by_scope_[scope].add(counted);
}

void Running::remove_from_scopes(const RunningJobs::Counted& counted) {
  for (const std::uint64_t scope : scopes_of(*books_, counted.claim)) {
    RunningJobs& jobs = by_scope_[scope];
    jobs.remove(counted);
    if (jobs.count() == 0) by_scope_.erase(scope);
  }
}

Running::Without::~Without() {
  for (const std::uint32_t id : removed_) running_.add_to_scopes(running_.counted_.find(id)->second);
}

void Running::Without::remove(JobId job) {
  const auto at = running_.counted_.find(job.v);
  if (at != running_.counted_.end() && removed_.insert(job.v).second) running_.remove_from_scopes(at->second);
}

void Running::Without::put_back(JobId job) {
  if (removed_.erase(job.v) != 0) running_.add_to_scopes(running_.counted_.find(job.v)->second);
}

void Running::clear() {
  by_scope_.clear();
  counted_.clear();
  active_ = {};
}

const RunningJobs* Running::under(std::uint64_t scope) const {
  const auto at = by_scope_.find(scope);
  return at == by_scope_.end() ? nullptr : &at->second;
}

}  // namespace flurm::acct

// sched/pass/group_reclaim.cpp — see group_reclaim.hpp.
#include "sched/pass/group_reclaim.hpp"

#include <algorithm>
#include <ranges>

#include "acct/limit_kinds.hpp"
#include "acct/promotion.hpp"

namespace flurm::sched {

using model::JobReason;

bool GroupReclaim::may_lift(const QueueEntry& entry, JobReason limit) {
  if (!entry.shape || entry.component || !acct::preempts_by_qos(in_.view.settings) ||
      !quotas_.accounting().enforces_limits())
    return false;
  const QueuedJob& queued = in_.queued(entry);
  const bool has_list = queued.qos_count() > 1;
  if (!has_list && !has_borrowers()) return false;
  Verdict& known = verdicts_[{entry.shape, queued.claim_kind, entry.qos, entry.reservation, has_list}];
  const std::uint64_t version = quotas_.accounting().version();
  if (!known.may_lift || std::exchange(known.version, version) == version) return known.may_lift;
  if (!acct::limits_a_group(static_cast<std::uint32_t>(limit))) return known.may_lift = false;
  const Holding* sample = search_.when_idle(entry);
  // If only its nodes of the moment exceed the limit, no victim shows that lending has a part in it.
  const bool is_about_loans = acct::may_borrow(*in_.view.books, in_.job_of(entry)) || !is_within(entry, sample);
  return known.may_lift = is_about_loans && victims_for(entry, sample, {}).has_value();
}

bool GroupReclaim::has_borrowers() {
  if (!has_borrowers_)
    has_borrowers_ = !in_.view.active.for_each([&](std::uint64_t, const auto& job) {
      return job->request->qos_list.empty() || acct::lenders_of(*in_.view.books, *job).empty();
    });
  return *has_borrowers_;
}

bool GroupReclaim::is_within(const QueueEntry& entry, const Holding* holding) {
  if (quotas_.before(entry) != JobReason::none) return false;
  return (holding ? quotas_.after(entry, *holding)
                  : quotas_.accounting().unplaced(in_.job_of(entry), entry.partition)) == JobReason::none;
}

void GroupReclaim::remove_leaving(const QueueEntry& entry, acct::Running::Without& rest) {
  const bool may_borrow = acct::may_borrow(*in_.view.books, in_.job_of(entry));
  for (const std::uint32_t id : search_.state()->leaving())
    if (may_borrow || !acct::lenders_of(*in_.view.books, *in_.view.active.find(id)).empty()) rest.remove(JobId{id});
}

GroupReclaim::Borrowers GroupReclaim::borrowers_in_the_way(const QueueEntry& entry, const Holding* holding) {
  const model::Job& job = in_.job_of(entry);
  std::vector<const acct::RunningJobs*> groups;
  for (const acct::Breach& breach : quotas_.accounting().breaches(job, entry.partition, holding)) {
    const acct::RunningJobs* group = quotas_.running().under(breach.scope);
    const bool is_quota = breach.scope == acct::scope_key(acct::Scope::qos, job.qos);
    if (!group || is_quota || !acct::limits_a_group(breach.reason)) return {};
    groups.push_back(group);
  }
  if (groups.empty()) return {};
  const bool may_borrow = acct::may_borrow(*in_.view.books, job);
  Borrowers found = search_.state()->may_end_anywhere(entry, job);
  std::erase_if(found, [&](const Victim* victim) {
    return std::ranges::none_of(victim->parts, [&](const model::Job* part) {
      return std::ranges::any_of(groups, [&](const auto* group) { return group->has(part->id); }) &&
             (may_borrow || !acct::lenders_of(*in_.view.books, *part).empty());
    });
  });
  return found;
}

std::optional<std::vector<JobId>> GroupReclaim::victims_for(const QueueEntry& entry, const Holding* holding,
                                                            const std::vector<JobId>& ending) {
  acct::Running::Without rest(quotas_.running());
  remove_leaving(entry, rest);
  Borrowers borrowers = borrowers_in_the_way(entry, holding);
  const auto remove = [&](const Victim* victim) {
    for (const model::Job* part : victim->parts) rest.remove(part->id);
  };
  const auto is_ending = [&](const Victim* each) { return std::ranges::count(ending, each->parts.front()->id) != 0; };
  std::ranges::for_each(borrowers | std::views::filter(is_ending), remove);
  std::erase_if(borrowers, is_ending);

  std::size_t count = 0;
  for (; !is_within(entry, holding); ++count) {
    if (count == borrowers.size()) return std::nullopt;
    remove(borrowers[count]);
  }
  std::vector<JobId> needed;
  for (const Victim* victim : borrowers | std::views::take(count) | std::views::reverse) {
    for (const model::Job* part : victim->parts) rest.put_back(part->id);
    if (is_within(entry, holding)) continue;
    remove(victim);
    needed.push_back(victim->parts.front()->id);
  }
  return needed;
}

std::optional<GroupReclaim::Way> GroupReclaim::with_victims(const QueueEntry& entry, Way way) {
  const auto further = victims_for(entry, &way.holding, way.jobs);
  if (!further) return std::nullopt;
  way.jobs.insert(way.jobs.end(), further->begin(), further->end());
  way.at_once = false;  // A suspended job still counts against its limits.
  way.frees_limit = true;
  way.free_at = search_.state()->free_at(entry, way);
  for (const std::uint32_t id : search_.state()->leaving())
    if (const model::Job& job = *in_.view.active.find(id); job.preempt_time && further->empty())
      way.free_at = std::max(way.free_at, job.end_time);
  return way;
}

std::optional<GroupReclaim::Way> GroupReclaim::limits_first(const QueueEntry& entry, const Holding& sample,
                                                            const Bitmap& nodes) {
  const auto first = victims_for(entry, &sample, {});
  std::optional<Way> way = first ? search_.find_after(entry, nodes, *first) : std::nullopt;
  return way ? with_victims(entry, std::move(*way)) : std::nullopt;
}

std::optional<GroupReclaim::Way> GroupReclaim::complete(const QueueEntry& entry, const Way& way, const Bitmap& nodes) {
  std::optional<Way> best = with_victims(entry, way);
  if (!best || way.jobs.empty() || best->jobs.size() == way.jobs.size()) return best;
  std::optional<Way> other = limits_first(entry, way.holding, nodes);
  return other && other->jobs.size() < best->jobs.size() ? other : best;
}

}  // namespace flurm::sched

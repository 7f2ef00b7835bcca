// translate/promoter.cpp — see promoter.hpp.
#include "translate/promoter.hpp"

#include <algorithm>

#include "acct/claim.hpp"
#include "acct/limit_kinds.hpp"
#include "acct/promotion.hpp"
#include "acct/same_books.hpp"
#include "base/words.hpp"
#include "state/accounting/accounting.hpp"
#include "state/accounting/budgets.hpp"
#include "state/apply.hpp"
#include "state/rules.hpp"

namespace flurm::ctld {
namespace {

/// Budgets and limits on minutes change without the end of a job.
constexpr std::int64_t kPromotionRetryS = 10;
/// They are one entry of the log. The next pass goes on.
constexpr std::size_t kPromotionsMax = 1000;

std::vector<acct::Breach> all_breaches(const acct::Policy& policy, const acct::Claimant& claim) {
  std::vector<acct::Breach> all;
  policy.before(claim, &all);
  policy.after(claim, &all);
  return all;
}

/// The limits that the job would exceed in `qos`, and does not exceed already.
std::vector<acct::Breach> new_breaches(const acct::Policy& policy, acct::Claimant claim, std::uint32_t qos) {
  const std::vector<acct::Breach> present = all_breaches(policy, claim);
  claim.qos = qos;
  std::vector<acct::Breach> found = all_breaches(policy, claim);
  std::erase_if(found, [&](const acct::Breach& each) {
    return std::ranges::count(present, each.text, &acct::Breach::text) != 0;
  });
  return found;
}

bool waits_for_quota(const model::Job& job, TimeS now) {
  using enum model::JobReason;
  const bool may_start_next = job.reason == none || job.reason == resources || job.reason == priority ||
                              !acct::limit_reason_name(static_cast<std::uint32_t>(job.reason)).empty();
  return job.request->qos_list.empty() && job.priority != 0 && job.dependencies.empty() &&
         job.request->begin_time <= now && may_start_next;
}

}  // namespace

bool may_have_borrowers(const state::ClusterState& state) {
  return acct::preempts_by_qos(state.settings) && !state.active.empty() && state.follows(state::Rule::lends_quotas);
}

state::PromoteJobs promotion_command(const std::vector<sched::Promotion>& promotions) {
  state::PromoteJobs command;
  for (const sched::Promotion& each : promotions)
    command.promotions.push_back({each.job, each.restart_count, each.qos});
  return command;
}

void Promoter::forget() {
  active_ = {};
  running_.clear();
  borrowers_.clear();
}

void Promoter::follow_rules(const state::ClusterState& state) {
  const bool has_same_books = acct::same_for_jobs(std::exchange(books_, state.books), state.books);
  if (has_same_books && settings_ == state.settings && partitions_ == state.partitions &&
      reservations_ == state.reservations)
    return;
  settings_ = state.settings;
  partitions_ = state.partitions;
  reservations_ = state.reservations;
  forget();
}

void Promoter::wake(const state::ClusterState& state, const model::Job& released) {
  const std::uint32_t partition_qos = acct::partition_qos(*books_, state.partition(released.partition));
  for (const std::uint64_t scope : acct::scopes_of(*books_, acct::claimant(released, partition_qos)))
    released_.insert(scope);
}

void Promoter::follow_jobs(const state::ClusterState& state) {
  PersistentMap<model::Job>::diff(active_, state.active, [&](std::uint64_t, const auto& before, const auto& after) {
    const bool runs = after && acct::counts_as_running(*after);
    if (before && !borrowers_.empty()) {
      const bool holds_the_same = runs && after->allocation == before->allocation && after->qos == before->qos &&
                                  after->request == before->request;
      if (acct::counts_as_running(*before) && !holds_the_same) wake(state, *before);
      borrowers_.erase({before->start_time, before->id});
    }
    if (runs && !after->request->qos_list.empty() && !acct::lenders_of(*books_, *after).empty())
      borrowers_.try_emplace({after->start_time, after->id});
  });
  active_ = state.active;
}

const std::vector<Promoter::Rival>& Promoter::rivals(const state::ClusterState& state, TimeS now) {
  constexpr std::size_t kRivalsOfAssocMax = 8;
  if (rivals_) return *rivals_;
  rivals_.emplace();
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::size_t> counts;
  state.pending.for_each([&](std::uint64_t, const auto& job) {
    if (!waits_for_quota(*job, now) || ++counts[{job->assoc, job->qos}] > kRivalsOfAssocMax) return true;
    const std::vector<std::string_view> names = split_names(job->partition);
    const model::Partition* partition = names.empty() ? nullptr : state.partition(names.front());
    if (!partition || budget::worst_shortfall(state::quote_request(state, *job, now))) return true;
    acct::Claimant claim = acct::claimant(*job, acct::partition_qos(*books_, partition));
    claim.time_limit = model::time_limit_in(*job, *partition);
    claim.tres = state::requested_tres(state, *job->request, job->buffer.get(), partition);
    rivals_->push_back({{job->submit_time, job->id}, std::move(claim)});
    return true;
  });
  return *rivals_;
}

bool Promoter::takes_room_of_older_job(const state::ClusterState& state, const acct::Policy& policy,
                                       const model::Job& job, const acct::Claimant& promoted, TimeS now) {
  const auto admits = [](const acct::Policy& limits, const acct::Claimant& claim) {
    return limits.before(claim) == 0 && limits.after(claim) == 0;
  };
  acct::Policy afterwards = policy;
  afterwards.begin(promoted);
  return std::ranges::any_of(rivals(state, now), [&](const Rival& each) {
    return each.claim.qos == promoted.qos && each.submitted < Turn(job.submit_time, job.id) &&
           !admits(afterwards, each.claim) && admits(policy, each.claim);
  });
}

std::uint32_t Promoter::try_job(state::ClusterState& state, const acct::Policy& policy, JobId id, Wait& wait,
                                TimeS now) {
  const auto job = state.active.get(id.v);
  const model::Partition* partition = state.partition(job->partition);
  wait = {.is_tested = true};
  if (!partition) return 0;
  const acct::Claimant claim = acct::holder(*books_, *job, settings_, partition);
  Kind kind{{claim.assoc, claim.qos, claim.user, claim.time_limit, claim.overridden},
            claim.tres,
            {job->partition, job->reservation.str(), job->request->qos_list.str()}};
  if (const auto known = refused_.find(kind); known != refused_.end()) {
    wait = known->second;
    return 0;
  }
  bool depends_on_nodes = false;
  acct::Running::Without others(running_);
  others.remove(id);
  for (const acct::Qos* qos :
       acct::promotion_targets(*books_, settings_, *job, *partition, state.reservation(job->reservation))) {
    const bool has_limits = settings_.enforce & model::enforce_flag::limits;
    const auto breaches = has_limits ? new_breaches(policy, claim, qos->id) : std::vector<acct::Breach>();
    if (breaches.empty()) {
      acct::Claimant promoted = claim;
      promoted.qos = qos->id;
      if (!has_limits || !takes_room_of_older_job(state, policy, *job, promoted, now))
        std::ignore = state::apply(state, {now, promotion_command({{id, job->restart_count, qos->id}})});
      if (state.job(id)->qos == qos->id) return qos->id;
    } else {
      wait.scopes.push_back(breaches.front().scope);
      depends_on_nodes = depends_on_nodes || acct::counts_nodes(breaches.front().reason);
    }
    if (breaches.empty() || acct::counts_minutes(breaches.front().reason)) wait.until = now + kPromotionRetryS;
  }
  if (!wait.scopes.empty() && !wait.until && !depends_on_nodes) refused_.emplace(std::move(kind), wait);
  return 0;
}

std::vector<sched::Promotion> Promoter::promote(state::ClusterState& state, TimeS now) {
  if (!may_have_borrowers(state)) {
    forget();
    return {};
  }
  follow_rules(state);
  follow_jobs(state);
  const auto is_released = [&](std::uint64_t scope) { return released_.contains(scope); };
  for (auto& [turn, wait] : borrowers_)
    if ((wait.until && wait.until <= now) || std::ranges::any_of(wait.scopes, is_released)) wait = {};
  released_.clear();
  refused_.clear();
  rivals_.reset();

  std::vector<sched::Promotion> promotions;
  std::optional<acct::Policy> policy;
  for (auto& [turn, wait] : borrowers_) {
    if (wait.is_tested || promotions.size() == kPromotionsMax) continue;
    if (!policy) {
      policy.emplace(state::books_with_absolute_limits(state), state.assoc_usage, state.qos_usage,
                     settings_.enforce & model::enforce_flag::safe);
      policy->count_in(running_, now);
    }
    running_.update(books_, state.active, settings_, [&](std::string_view name) { return state.partition(name); });
    const JobId id = turn.second;
    if (const std::uint32_t qos = try_job(state, *policy, id, wait, now); qos != 0)
      promotions.push_back({id, state.job(id)->restart_count, qos});
  }
  // A promoted job may end before the next call, which must then see that it has left its new QOS.
  if (!promotions.empty()) follow_jobs(state);
  return promotions;
}

TimeS Promoter::next_test() const {
  TimeS next;
  for (const auto& [turn, wait] : borrowers_)
    if (wait.until && (!next || wait.until < next)) next = wait.until;
  return next;
}

}  // namespace flurm::ctld

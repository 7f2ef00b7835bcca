// http_api/rerun_plan.cpp — see rerun_plan.hpp.
#include "http_api/rerun_plan.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "acct/claim.hpp"
#include "acct/policy.hpp"
#include "base/words.hpp"
#include "fmt/ranges.h"
#include "handlers/submit/retry.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/jobs/requeue_ended.hpp"
#include "state/nodes/node_health.hpp"

namespace flurm::api {
namespace {

std::string causes_option(const JobRecords& records) {
  std::set<std::string_view> names;
  for (const auto& each : records) names.insert(recovery::cause_name(recovery::end_cause(*each)));
  return fmt::format("--cause={}", fmt::join(names, ","));
}

std::string why_none(const JobName& name, const JobRecords& records, const JobRecords& left) {
  const bool is_over = std::ranges::all_of(records, [](const auto& each) { return each->state.finished(); });
  if (left.empty() && is_over) return fmt::format("job {} has succeeded; there is nothing to rerun", name.text);
  if (left.empty())
    return fmt::format("job {} has no failure so far, and has not finished; see 'flurm wait'", name.text);
  return fmt::format("nothing of job {} is selected: it has {}; to rerun that, use {}", name.text, causes_text(left),
                     causes_option(left));
}

/// Apart from what requeues and mails change in a request.
bool have_same_request(const model::Job& a, const model::Job& b) {
  if (a.time_limit != b.time_limit || a.limits_overridden != b.limits_overridden ||
      a.qos_by_operator != b.qos_by_operator || state::listed_partitions(a) != state::listed_partitions(b))
    return false;
  if (a.request == b.request) return true;
  model::JobRequest other = *b.request;
  other.begin_time = a.request->begin_time;
  other.open_mode = a.request->open_mode;
  other.mail_type = a.request->mail_type;
  return other == *a.request;
}

/// Cancelled jobs, by the whole ID of each job that they depend on, and by their own.
struct CancelledJobs {
  std::map<JobId, std::set<JobId>> waiters;
  std::map<JobId, std::vector<const model::Job*>> records;
};

CancelledJobs jobs_cancelled_for_dependencies(const State& state, const Viewer& viewer) {
  CancelledJobs found;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (!state::was_cancelled_for_dependency(*job) || !viewer.may(Action::manage_job, *job) ||
        !why_not_rerunnable(state, *job).empty())
      return true;
    found.records[whole_id(*job)].push_back(job.get());
    for (const model::Dependency& each : job->dependencies) {
      const model::Job* other = state.job(each.job);
      found.waiters[other ? whole_id(*other) : each.job].insert(whole_id(*job));
    }
    return true;
  });
  return found;
}

/// All that wait for `root`, directly or not, each after those that it waits for.
std::vector<JobId> in_dependency_order(JobId root, std::map<JobId, std::set<JobId>>& waiters) {
  std::map<JobId, std::size_t> unmet;
  for (std::vector<JobId> open{root}; !open.empty();) {
    const JobId id = open.back();
    open.pop_back();
    for (const JobId each : waiters[id])
      if (each != root && ++unmet[each] == 1) open.push_back(each);
  }
  std::vector<JobId> order{root};
  for (std::size_t i = 0; i < order.size(); ++i)
    for (const JobId each : waiters[order[i]])
      if (each != root && --unmet[each] == 0) order.push_back(each);
  order.erase(order.begin());
  return order;
}

}  // namespace

std::string why_not_rerunnable(const State& state, const model::Job& job) {
  if (!job.request->batch) return "it is not a batch job";
  if (job.cron) return "it belongs to a scrontab";
  if (job.fed || state.federation.self != 0) return "the cluster is in a federation; use 'scontrol requeue'";
  if (state::checked_node(state, job)) return "it is the check of a node";
  return job.staged_out() ? "" : "its burst buffer is still being staged out";
}

std::uint32_t longest_max_time(const State& state, const model::Job& job) {
  if (acct::qos_flags(*state.books, job.qos) & acct::qos_flag::part_time_limit) return kInfinite32;
  const std::string names = state::listed_partitions(job);
  std::uint32_t longest = 0;
  for (const std::string_view name : split_names(names))
    if (const model::Partition* partition = state.partition(name)) longest = std::max(longest, partition->max_time);
  return longest == 0 ? kInfinite32 : longest;
}

bool exceeds_max_time(const State& state, const model::Job& job) {
  if (job.time_limit == kNoVal32 || job.time_limit_implied) return false;
  const bool can_shrink = job.request->time_min != 0 && !(job.limits_overridden & model::limit_override::time);
  return (can_shrink ? job.request->time_min : job.time_limit) > longest_max_time(state, job);
}

Result<RerunSelection> select_for_rerun(const State& state, const Viewer& viewer, const JobName& name,
                                        const JobRecords& records, const recovery::RerunOptions& options) {
  const model::Job& first = *records.front();
  if (first.het && (name.component || first.het->leader() != name.id))
    return fail(Errc::disabled, "a heterogeneous job can only be rerun as a whole; use {}", first.het->leader().v);
  if (!std::ranges::all_of(records, [&](const auto& each) { return viewer.may(Action::manage_job, *each); }))
    return fail(Errc::access_denied,
                "access denied: only the job's owner, operators and coordinators of its account can rerun it");
  RerunSelection selection;
  for (const auto& each : records)
    if (each->state.finished() && recovery::end_cause(*each) != model::Outcome::success)
      (recovery::selects(options, *each) ? selection.chosen : selection.left).push_back(each);
  if (selection.chosen.empty()) return fail(Errc::disabled, "{}", why_none(name, records, selection.left));
  if (first.het) {
    if (!std::ranges::all_of(records, [](const auto& each) { return each->state.finished(); }))
      return fail(Errc::disabled, "job {} has components that have not finished", name.text);
    if (options.memory.is_set() || options.time.is_set())
      return fail(Errc::einval, "--mem and --time are not supported for heterogeneous jobs");
    // A failed component comes first, for the report.
    for (const auto& each : records)
      if (std::ranges::count(selection.chosen, each) == 0) selection.chosen.push_back(each);
    selection.left.clear();
  }
  for (const auto& each : selection.chosen)
    if (const std::string why = why_not_rerunnable(state, *each); !why.empty())
      return fail(Errc::disabled, "job {} cannot be rerun: {}", job_label(*each), why);
  return selection;
}

Result<std::vector<RerunGroup>> rerun_groups(const JobRecords& chosen, const recovery::RerunOptions& options) {
  constexpr std::size_t kGroupsMax = 100;
  std::vector<RerunGroup> groups;
  for (const auto& job : chosen) {
    auto growth = recovery::growth_for(options, *job);
    if (!growth) return fail(Errc::einval, "job {} cannot get more: {}", job_label(*job), growth.error().text);
    const auto same = std::ranges::find_if(groups, [&](const RerunGroup& each) {
      return each.growth.options == growth->options && have_same_request(*each.records.front(), *job);
    });
    if (same != groups.end()) {
      same->records.push_back(job);
      continue;
    }
    if (groups.size() == kGroupsMax)
      return fail(Errc::disabled, "the tasks have more than {} different requests; name fewer, as in {}_[1-100]",
                  kGroupsMax, whole_id(*job).v);
    groups.push_back({{job}, std::move(*growth)});
  }
  return groups;
}

Result<std::vector<JobId>> cancelled_dependents(const State& state, const Viewer& viewer, const JobRecords& chosen) {
  CancelledJobs cancelled = jobs_cancelled_for_dependencies(state, viewer);
  std::vector<JobId> dependents;
  for (const JobId id : in_dependency_order(whole_id(*chosen.front()), cancelled.waiters))
    for (const model::Job* job : cancelled.records[id]) {
      if (const std::string why = ctld::why_closed(state, ctld::as_requeued(*job)); !why.empty())
        return fail(Errc::disabled, "the dependent job {} cannot be queued again: {}", job_label(*job), why);
      // The array's results have the tasks that were cancelled together, and their record is only waiting for its
      // purge.
      const bool is_leftover = job->array && job->array->task == kNoVal32 && job->array->array_job != job->id;
      if (!is_leftover && (!job->het || job->het->offset == 0)) dependents.push_back(job->id);
    }
  if (dependents.size() > kRerunRecordsMax)
    return fail(Errc::disabled, "more than {} cancelled jobs depend on the job; use 'scontrol requeue'",
                kRerunRecordsMax);
  return dependents;
}

std::string selection_text(const JobRecords& chosen) {
  const model::Job& first = *chosen.front();
  if (first.array && count_jobs(chosen) > 1)
    return fmt::format("{} tasks of job array {} ({})", count_jobs(chosen), whole_id(first).v, causes_text(chosen));
  return fmt::format("job {} ({})", first.het ? std::to_string(whole_id(first).v) : job_label(first),
                     recovery::cause_name(recovery::end_cause(first)));
}

std::string rerun_remarks(const State& state, const Viewer& viewer, const RerunSelection& selection,
                          const state::Reply& reply) {
  constexpr std::size_t kNamedMax = 10;
  std::string text;
  if (!selection.left.empty())
    text += fmt::format("\nNot selected: {}. To rerun them too: flurm rerun {} {}", causes_text(selection.left),
                        reply.job.v, causes_option(selection.left));
  std::set<std::uint32_t> waiting;
  for (const state::TargetResult& each : reply.results)
    if (const model::Job* job = state.job(each.job); job && viewer.sees(*job) && whole_id(*job) != reply.job)
      waiting.insert(whole_id(*job).v);
  if (waiting.empty()) return text;
  const std::vector<std::uint32_t> ids(waiting.begin(), waiting.end());
  return text + fmt::format("\nWaiting for it again: {} {}{}.", ids.size() == 1 ? "job" : "jobs",
                            fmt::join(std::span(ids).first(std::min(ids.size(), kNamedMax)), ", "),
                            ids.size() > kNamedMax ? fmt::format(" and {} more", ids.size() - kNamedMax) : "");
}

}  // namespace flurm::api

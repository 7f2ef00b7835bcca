// simulator/job_impact.cpp — see job_impact.hpp.
#include "simulator/job_impact.hpp"

#include <fmt/ranges.h>
#include <algorithm>
#include <map>
#include <ranges>

#include "acct/account_lists.hpp"
#include "acct/claim.hpp"
#include "acct/limit_reason.hpp"
#include "acct/policy.hpp"
#include "acct/qos_list.hpp"
#include "base/words.hpp"
#include "model/run_length.hpp"
#include "simulator/live_queue.hpp"
#include "simulator/scenario.hpp"
#include "state/accounting/accounting.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/nodes/renumbering.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::simulator {
namespace {

/// Finds what would keep a job from starting on the idle cluster.
class Feasibility {
 public:
  Feasibility(const state::ClusterState& state, bool counts_usage)
      : state_(state),
        view_(ctld::scheduler_view(state)),
        policy_(state::books_with_absolute_limits(state), counts_usage ? state.assoc_usage : acct::Policy::UsageById(),
                counts_usage ? state.qos_usage : acct::Policy::UsageById(),
                counts_usage && (state.settings.enforce & enforce_flag::safe) != 0) {}

  /// After how many minutes of its run a limit ends the job, with the usage of others so far. Otherwise its time limit.
  std::int64_t last_minute(const model::Job& job) const {
    const std::int64_t limit = job.time_limit, first = std::min<std::int64_t>(job.run_time(state_.now) / 60, limit);
    if ((state_.settings.enforce & enforce_flag::limits) == 0 || !job.state.running()) return limit;
    const auto holder = acct::holder(*state_.books, job, state_.settings, state_.partition(job.partition));
    const auto goes_on = [&](std::int64_t minute) { return !policy_.exhausted(holder, minute * 60); };
    if (goes_on(limit)) return limit;
    const auto minutes = std::views::iota(first, limit);
    const auto last = std::ranges::partition_point(minutes, goes_on);
    return last == minutes.end() ? limit : *last;
  }

  /// Empty if there is no obstacle in one of its partitions.
  std::string obstacle(const model::Job& job) {
    if (job.reason == model::JobReason::reservation_deleted) return "its reservation is deleted";
    if (job.reason == model::JobReason::dependency_never_satisfied) return "a job that it depends on fails";
    if (job.assoc == 0 && state_.settings.enforce & enforce_flag::assocs) return "it has no association";
    if (lacks_qos(job)) return "its association may not use its QOS";
    std::string text;
    const std::string names = state::listed_partitions(job);
    for (const std::string_view name : split_names(names)) {
      const model::Partition* partition = state_.partition(name);
      const std::string here = partition ? obstacle_in(*partition, job) : "does not exist";
      if (here.empty()) return "";
      text += fmt::format("{}partition {}: {}", text.empty() ? "" : "; ", name, here);
    }
    return text;
  }

 private:
  bool lacks_qos(const model::Job& job) const {
    const acct::Assoc* assoc = state_.books->assocs().find(job.assoc);
    if (!assoc || job.qos_by_operator || !(state_.settings.enforce & enforce_flag::qos)) return false;
    const auto is_usable = [&](const model::Job& each) { return std::ranges::count(assoc->qos, each.qos) != 0; };
    return !is_usable(job) && std::ranges::none_of(acct::in_each_qos(*state_.books, job), is_usable);
  }

  std::string obstacle_in(const model::Partition& partition, const model::Job& job) {
    if (!(partition.state_up & partition_state::sched)) return "is DOWN or INACTIVE";
    const acct::Books& books = *state_.books;
    model::JobRequest request = *job.request;
    request.time_limit = job.time_limit;
    if (auto denied = acct::why_not_admitted(books, partition,
                                             acct::assoc_for_partition(books, partition, job.assoc, request), job.qos);
        !denied.empty())
      return denied;
    Result<void> possible = planner_.within_limits(view_, request, partition, acct::qos_flags(books, job.qos));
    if (possible) possible = planner_.can_ever_run(view_, request, partition);
    return possible ? exceeded_limit(partition, job) : std::string(errc_text(possible.error().code));
  }

  std::string exceeded_limit(const model::Partition& partition, const model::Job& job) const {
    const model::Settings& settings = state_.settings;
    if (!(settings.enforce & enforce_flag::limits)) return "";
    acct::Claimant claim = acct::claimant(job, acct::partition_qos(*state_.books, &partition));
    claim.tres = acct::count_tres(*state_.books, model::asked_amounts(job, settings.gres_types), &partition,
                                  settings.priority.flags);
    const std::uint32_t reason = policy_.before(claim);
    return acct::limit_reason_name(reason != 0 ? reason : policy_.after(claim));
  }

  const state::ClusterState& state_;
  sched::View view_;
  acct::Policy policy_;
  sched::Planner planner_;
};

bool loses_resources(const model::NodeConfig& before, const model::NodeConfig& after, const model::NodeShare& share) {
  return after.cpus < before.cpus || after.real_memory < before.real_memory ||
         (!share.gres.empty() && after.gres != before.gres);
}

/// The node will report other devices of a kind that the job has. The plan cannot wait for that registration.
bool changes_device_types(const model::NodeConfig& before, const model::NodeConfig& after,
                          const model::NodeShare& share) {
  const auto counts = [](const model::NodeConfig& config, const std::string& name) {
    std::map<std::string, std::uint64_t> by_type;
    for (const model::GresCount& each : model::parse_node_gres(config.gres))
      if (each.name == name) by_type[each.type] += each.count;
    return by_type;
  };
  return std::ranges::any_of(share.gres, [&](const model::GresShare& held) {
    const std::string name = model::is_shared_gres(held.name) ? "gpu" : held.name;
    return held.device_count != 0 && counts(before, name) != counts(after, name);
  });
}

std::string effect_on_running(const model::Job& job, const state::ClusterState& before,
                              const state::ClusterState& after) {
  const model::Job& next = *after.job(job.id);
  if (!acct::counts_as_running(next))
    return next.state.ended() ? "is terminated: a node is removed" : "is requeued: a node is removed";
  if (next.allocation->nodes != job.allocation->nodes) return "continues only on " + next.allocation->nodes;
  if (next.state.suspended() != job.state.suspended()) return next.state.suspended() ? "is suspended" : "is resumed";
  const model::Partition *old = before.partition(job.partition), *partition = after.partition(job.partition);
  if (!old) return "";
  if (!partition) return fmt::format("continues, but partition {} is removed", job.partition);
  if (job.end_time <= after.now &&
      model::over_time_minutes(after.settings, partition) < model::over_time_minutes(before.settings, old))
    return "is past its time limit, and OverTimeLimit is reduced";
  for (const model::NodeShare& share : job.allocation->shares) {
    const model::NodeConfig& node = after.node(share.node)->config;
    if (after.node(share.node)->is_leaving && !before.node(share.node)->is_leaving)
      return fmt::format("continues; {} is drained, and leaves when its jobs have ended. Keep its daemon running",
                         node.name);
    if (node.port != before.node(share.node)->config.port)
      return fmt::format("fails unless the daemon of {} is restarted, because its Port changes", node.name);
    if (std::ranges::binary_search(old->nodes, share.node) && !std::ranges::binary_search(partition->nodes, share.node))
      return fmt::format("continues, but {} leaves partition {}", node.name, job.partition);
    if (after.node(share.node)->has_renumbered_cores && !before.node(share.node)->has_renumbered_cores)
      return fmt::format("continues, but the CPUs of {0} change, so {0} is drained until its jobs have ended",
                         node.name);
    if (state::has_outdated_devices(after, *after.node(share.node), share) ||
        changes_device_types(before.node(share.node)->config, node, share))
      return fmt::format("continues, but the GRES of {0} change, so {0} is drained until the job has ended", node.name);
    if (loses_resources(before.node(share.node)->config, node, share))
      return fmt::format("continues, but the CPUs, memory or GRES of {} change", node.name);
  }
  return job.time_limit > partition->max_time && job.time_limit <= old->max_time
             ? "keeps its time limit, which exceeds the new MaxTime"
             : "";
}

JobImpact compare_jobs(const state::ClusterState& before, const state::ClusterState& after, bool counts_usage) {
  JobImpact impact;
  Feasibility old(before, counts_usage), next(after, counts_usage);
  const Feasibility old_used(before, true), next_used(after, true);
  before.jobs.for_each([&](std::uint64_t, const auto& job) {
    const auto add = [&](std::vector<AffectedJob>& list, const std::string& effect) {
      if (!effect.empty()) list.push_back({model::job_label(*job), job->request->user_name.str(), effect});
    };
    const model::Job* changed = after.job(job->id);
    if (!changed || job->state.ended() || job->runs_elsewhere()) return true;
    if (acct::counts_as_running(*job)) add(impact.running, effect_on_running(*job, before, after));
    if (job->state.running() && next_used.last_minute(*changed) < old_used.last_minute(*job))
      add(impact.running, "is terminated early: a limit on minutes or wall time is used up before its time limit");
    if (job->state.pending() && changed->state.ended())
      add(impact.blocked, "is cancelled: a job that it depends on fails");
    if (changed->state.base != model::JobBase::pending) return true;
    const std::string was = old.obstacle(*job), is = next.obstacle(*changed);
    if (was.empty()) add(impact.blocked, is);
    if (is.empty()) add(impact.unblocked, was);
    return true;
  });
  return impact;
}

/// The accounting daemon checks its own records too, but these arrive later.
Result<void> check_removed_entities(const state::ClusterState& state, const acct::Books& next) {
  constexpr std::size_t kJobsMax = 50;
  const acct::Books& books = *state.books;
  for (const auto& partition : state.partitions)
    if (const std::uint32_t id = acct::partition_qos(books, partition.get()); id != 0 && !next.qos.find(id))
      return fail(Errc::einval, "--prune would remove QOS {}, which partition {} has", books.qos.find(id)->name,
                  partition->name);
  std::vector<std::string> labels;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    const bool loses_assoc = books.assocs().find(job->assoc) && !next.assocs().find(job->assoc);
    const bool loses_qos = books.qos.find(job->qos) && !next.qos.find(job->qos);
    if (!job->state.ended() && (loses_assoc || loses_qos)) labels.push_back(model::job_label(*job));
    return labels.size() < kJobsMax;
  });
  if (labels.empty()) return {};
  return fail(Errc::einval, "--prune would remove associations or QOS of jobs that have not ended: {}{}",
              fmt::join(labels, ", "), labels.size() == kJobsMax ? ", ..." : "");
}

}  // namespace

JobImpact job_impact(const state::ClusterState& before, const state::ClusterState& after) {
  return compare_jobs(before, after, false);
}

Result<JobImpact> accounts_impact(const state::ClusterState& before, acct::Books books) {
  FLURM_TRY_VOID(check_removed_entities(before, books));
  books.accounts = before.books->accounts;
  books.users = before.books->users;
  books.wckeys = before.books->wckeys;
  books.resources = before.books->resources;
  state::ClusterState after = before;
  FLURM_TRY_VOID(execute(after, state::PutBooks{before.books_version, true, std::move(books)}));
  return compare_jobs(before, after, true);
}

}  // namespace flurm::simulator

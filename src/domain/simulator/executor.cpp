// simulator/executor.cpp — see executor.hpp.
#include "simulator/executor.hpp"

#include <algorithm>

#include "acct/limit_reason.hpp"
#include "model/tres.hpp"
#include "recovery/retry.hpp"
#include "simulator/scenario.hpp"
#include "state/accounting/budgets.hpp"
#include "state/nodes/node_health.hpp"

namespace flurm::simulator {
namespace {

constexpr std::uint32_t kExitedWithOne = 1 << 8;

/// A retry avoids the node that failed it, if its partition has another such node.
state::RetryChecked checked_retry(const state::ClusterState& state, std::uint64_t effect, const model::Job& job) {
  const model::Node* failed = state.node(recovery::suspect_node(job, recovery::final_outcome(job)));
  const model::Partition* partition = state.partition(job.partition);
  const auto is_alike = [&](model::NodeId id) {
    const model::NodeConfig &other = state.node(id)->config, &own = failed->config;
    return id != failed->id && state.node(id)->usable() && other.cpus >= own.cpus &&
           other.real_memory >= own.real_memory && other.gres == own.gres && other.features == own.features;
  };
  const bool avoids = failed && partition && job.reservation.empty() && std::ranges::any_of(partition->nodes, is_alike);
  return {.effect = effect, .avoided_nodes = avoids ? failed->config.name : ""};
}

/// The fractions of GPUs that the job has as shards or MPS.
double shared_gpus(const state::ClusterState& state, const model::Job& job) {
  double gpus = 0;
  if (!job.allocation) return gpus;
  for (const model::NodeShare& share : job.allocation->shares)
    for (const model::GresShare& held : share.gres) {
      if (!model::is_shared_gres(held.name)) continue;
      const model::Amounts all = model::configured_amounts(*state.node(share.node), state.settings.gres_types);
      gpus += static_cast<double>(held.count * model::gres_count(all.gres, "gpu")) /
              static_cast<double>(std::max<std::uint64_t>(model::gres_count(all.gres, held.name), 1));
    }
  return gpus;
}

}  // namespace

Executor::Executor(state::ClusterState& state, std::span<const workload::Job> jobs, const Faults* faults)
    : state_(state), jobs_(jobs), faults_(faults), last_progress_(state.now) {
  outcome_.jobs.resize(jobs.size());
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!node->usable() && node->jobs.empty()) return true;
    const model::Amounts amounts = model::configured_amounts(*node, state.settings.gres_types);
    outcome_.cpus += amounts.cpus;
    outcome_.gpus += model::gres_count(amounts.gres, "gpu");
    for (const auto& partition : state.partitions)
      if (std::ranges::binary_search(partition->nodes, node->id)) {
        outcome_.partition_cpus[partition->name] += amounts.cpus;
        outcome_.partition_gpus[partition->name] += model::gres_count(amounts.gres, "gpu");
      }
    return true;
  });
}

void Executor::track(std::size_t index, JobKey key) {
  tracked_[key] = {.index = index, .pending_since = jobs_[index].eligible};
  last_progress_ = std::max(last_progress_, jobs_[index].eligible);
}

void Executor::reject(std::size_t index, const Error& error) {
  JobOutcome& outcome = outcome_.jobs[index];
  outcome.fate = Fate::rejected;
  outcome.reason = error.code == Errc::accounting_policy ? error.text : errc_text(error.code);
  if (error.code == Errc::error_on_desc_to_record_copy) outcome.reason = "MaxJobCount";
  // A limit's reason is its name. A budget's is a sentence with amounts, which would differ from job to job.
  outcome.met_budget = error.code == Errc::accounting_policy && error.text.contains("budget");
  if (outcome.met_budget) outcome.reason = "budget";
  ++finished_;
}

void Executor::count_promotion(const model::Job& job) {
  if (const auto found = tracked_.find(key_of(job)); found != tracked_.end())
    ++outcome_.jobs[found->second.index].promotions;
}

void Executor::note_budget_hold(const model::Job& job) {
  if (!state_.budgets || acct::limit_reason_name(static_cast<std::uint32_t>(job.reason)).empty()) return;
  if (const auto quotes = state::quote_request(state_, job, state_.now); !budget::worst_shortfall(quotes)) return;
  const JobKey key = key_of(job);
  const bool has_tasks = job.array && key.second == kNoVal32;
  const auto end = tracked_.upper_bound(key);
  for (auto at = tracked_.lower_bound(has_tasks ? JobKey(key.first, 0) : key); at != end; ++at)
    if (!has_tasks || job.array->pending.contains(at->first.second)) outcome_.jobs[at->second.index].met_budget = true;
}

bool Executor::follow() {
  for (bool has_changed = false;; has_changed = true) {
    std::vector<std::shared_ptr<const model::Job>> changed;
    PersistentMap<model::Job>::diff(seen_, state_.active, [&](std::uint64_t id, const auto&, const auto&) {
      if (auto job = state_.jobs.get(id)) changed.push_back(std::move(job));
    });
    seen_ = state_.active;
    if (changed.empty()) return has_changed;
    for (const auto& job : changed) {
      job_changed(*job);
      for (const model::NodeId node : job->completing_nodes)
        std::ignore = execute(state_, state::NodeCleaned{.job = job->id, .node = node});
    }
    acknowledge_effects();
  }
}

void Executor::job_changed(const model::Job& job) {
  const auto found = tracked_.find(key_of(job));
  if (found == tracked_.end()) return follow_check(job);
  Tracked& tracked = found->second;
  JobOutcome& outcome = outcome_.jobs[tracked.index];
  const bool has_nodes = job.state.running() || job.state.suspended();
  if (has_nodes && tracked.pending_since) {
    outcome.start = job.start_time;
    outcome.wait_s += std::max<std::int64_t>(job.start_time - std::exchange(tracked.pending_since, {}), 0);
    outcome.partition = job.partition;
    outcome.nodes = job.allocation->nodes;
    if (const std::uint32_t minutes = jobs_[tracked.index].extended_limit; minutes != 0) {
      state::UpdateJobs update{.targets = {{.job = job.id}}, .by_operator = true};
      update.time_limit = minutes;
      std::ignore = execute(state_, std::move(update));
    }
    if (faults_) tracked.failure = faults_->failure_of(job, tracked.index, jobs_[tracked.index]);
  }
  if (job.state.running() && !tracked.running_since) tracked.running_since = state_.now;
  if (!job.state.running() && tracked.running_since) {
    const model::Amounts held = job.allocation ? model::held_amounts(job) : model::Amounts();
    outcome_.occupancy.push_back({tracked.index, std::exchange(tracked.running_since, {}), state_.now, held.cpus,
                                  static_cast<double>(model::gres_count(held.gres, "gpu")) + shared_gpus(state_, job)});
    if (job.state.suspended()) ++outcome.preemptions;
  }
  set_timer(job, tracked);
  if (!has_nodes && !tracked.pending_since) record_end(job, tracked);
  if (job.state.ended()) tracked_.erase(found);
}

/// A check takes half of its time limit.
void Executor::follow_check(const model::Job& job) {
  if (const auto known = check_timers_.extract(job.id)) timers_.erase({known.mapped(), job.id});
  if (!job.state.running() || !state::checked_node(state_, job)) return;
  check_timers_[job.id] = std::max(state_.now, job.end_time - std::int64_t{job.time_limit} * 30);
  timers_.emplace(check_timers_[job.id], job.id);
}

void Executor::end_run(const model::Job& job, const Tracked& tracked) {
  const auto wider = std::ranges::upper_bound(kWidthClasses, job.allocation->shares.size());
  RunCounts& counts = outcome_.runs.at(static_cast<std::size_t>(wider - kWidthClasses.begin() - 1));
  ++counts.runs;
  if (tracked.failure) {
    ++counts.failed;
    counts.failed_by_nodes += tracked.failure->is_of_node ? 1 : 0;
    outcome_.failed_cpu_s += job.allocation->total_cpus() * static_cast<std::uint64_t>(job.run_time(state_.now));
  }
  std::ignore = execute(state_, state::EndBatch{.job = job.id, .wait_status = tracked.failure ? kExitedWithOne : 0});
}

/// Past its time limit, a job is tested every minute, which is the unit of OverTimeLimit.
void Executor::set_timer(const model::Job& job, Tracked& tracked) {
  timers_.erase({std::exchange(tracked.timer, {}), job.id});
  if (!job.state.running()) return;
  const TimeS now = state_.now;
  const TimeS done = now + std::max<std::int64_t>(run_s(tracked) - job.run_time(now), 0);
  tracked.timer = std::min(done, job.end_time > now ? job.end_time : now + 60);
  timers_.emplace(tracked.timer, job.id);
}

void Executor::record_end(const model::Job& job, Tracked& tracked) {
  JobOutcome& outcome = outcome_.jobs[tracked.index];
  const workload::Job& recorded = jobs_[tracked.index];
  constexpr std::int64_t kKillSlackS = 120;
  const bool ends_as_recorded = recorded.has_timed_out && job.state.base == model::JobBase::timeout &&
                                (job.run_time(state_.now) + kKillSlackS >= recorded.run_s ||
                                 job.run_time(state_.now) >= std::int64_t{recorded.request.time_limit} * 60);
  const bool is_complete = job.state.base == model::JobBase::complete || ends_as_recorded;
  if (job.preempt_time && !is_complete) ++outcome.preemptions;
  if (!job.state.ended()) {
    tracked.pending_since = state_.now;
    return;
  }
  outcome.end = state_.now;
  outcome.run_s = job.run_time(state_.now);
  outcome.fate = is_complete ? Fate::completed : Fate::cut_short;
  if (!is_complete) outcome.reason = model::job_state_name({job.state.base, 0});
  last_progress_ = std::max(last_progress_, state_.now);
  ++finished_;
}

void Executor::acknowledge_effects() {
  state::EffectsDone done;
  PersistentMap(state_.effects).for_each([&](std::uint64_t id, const state::EffectPtr& effect) {
    const bool is_epilog = effect->is<state::effect::ControllerEpilog>();
    if (is_epilog || effect->is<state::effect::ControllerProlog>())
      std::ignore = execute(state_, state::ControllerScriptEnded{effect->job, effect->restart_count, id, is_epilog});
    else if (effect->is<state::effect::CheckRetry>())
      std::ignore = execute(state_, checked_retry(state_, id, *state_.job(effect->job)));
    else
      done.effects.push_back(id);
    return true;
  });
  if (!done.effects.empty()) std::ignore = execute(state_, std::move(done));
}

bool Executor::complete_due_jobs() {
  bool has_overdue = false;
  while (next_event() <= state_.now) {
    const model::Job& job = *state_.job(timers_.extract(timers_.begin()).value().second);
    if (check_timers_.erase(job.id) != 0) {
      const bool fails = faults_ && faults_->fails_check(job);
      std::ignore = execute(state_, state::EndBatch{.job = job.id, .wait_status = fails ? kExitedWithOne : 0});
      follow();
    } else if (Tracked& tracked = tracked_.at(key_of(job)); job.run_time(state_.now) >= run_s(tracked)) {
      end_run(job, tracked);
      follow();
    } else {
      has_overdue = true;
      set_timer(job, tracked);
    }
  }
  return has_overdue;
}

Outcome Executor::take_outcome() && {
  for (const auto& [key, tracked] : tracked_) {
    const model::Job* job = key.second == kNoVal32 ? state_.job(key.first) : state_.array_task(key.first, key.second);
    outcome_.jobs[tracked.index].reason = job ? acct::reason_name(job->reason) : "deadline or failed dependency";
  }
  return std::move(outcome_);
}

}  // namespace flurm::simulator

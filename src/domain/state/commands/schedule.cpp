// state/commands/schedule.cpp — the planner's decisions take effect, as far as they still fit.
#include <algorithm>

#include "acct/qos_list.hpp"
#include "base/crash_context.hpp"
#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "fmt/format.h"
#include "model/gpus.hpp"
#include "model/licenses.hpp"
#include "model/run_length.hpp"
#include "state/accounting/budgets.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/nodes/features.hpp"
#include "state/cluster/federation.hpp"
#include "state/preemption/gang.hpp"
#include "state/jobs/imex_channels.hpp"
#include "state/jobs/mail.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/nodes/power.hpp"
#include "state/nodes/reboot.hpp"
#include "state/reservations/reservations.hpp"
#include "state/rules.hpp"
#include "state/steps/step_ports.hpp"
#include "state/steps/steps.hpp"
#include "state/jobs/time_limit.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
using model::JobReason;
using model::Node;

bool eligible(const ClusterState& state, const Job& job) {
  return job.state.pending() && job.priority != 0 && job.dependencies.empty() && job.request->begin_time <= state.now &&
         job.staged_in() && !job.awaits_lock();
}

bool shares_cores(const model::Partition& partition, const Job& job) {
  return partition.max_share & model::kShareForce || (partition.max_share > 1 && job.request->shared == 1);
}

/// Some of these cores are those of a job that does not stand aside for it.
bool taken(const ClusterState& state, const Job& job, const model::Partition& partition, const Node& node,
           const model::NodeShare& wanted) {
  if (!overlap(node.cores_used, wanted.cores)) return false;
  if (!state.settings.preempt.gang()) return true;
  const auto in_the_way = [&](JobId id) {
    const Job& other = *state.job(id);
    return std::ranges::any_of(other.allocation->shares, [&](const model::NodeShare& share) {
      return share.node == node.id && overlap(share.cores, wanted.cores) && !stands_aside(state, job, partition, other);
    });
  };
  return std::ranges::any_of(node.jobs, in_the_way) || std::ranges::any_of(node.completing_jobs, in_the_way);
}

/// Each job on the node with which this one cannot share it is suspended, or will be by preemption.
bool suspends_rivals(const ClusterState& state, const Job& job, const model::Partition& partition, const Node& node,
                     bool whole_node) {
  const auto yields = [&](JobId id) {
    const Job& other = *state.job(id);
    if (other.state.suspended() && !other.waits_turn) return true;
    return !(whole_node || other.allocation->whole_node) || stands_aside(state, job, partition, other);
  };
  return state.follows(Rule::suspends_exclusive_jobs) && std::ranges::all_of(node.jobs, yields) &&
         std::ranges::all_of(node.completing_jobs, yields);
}

/// What the share names of generic resources is there, in service, and nobody else's.
bool gres_fits(const ClusterState& state, const Node& node, const model::NodeShare& share) {
  if (share.gres.empty()) return true;
  if (const model::GpuNumbers away = model::gpus_out_of_service(node);
      !away.empty() && std::ranges::find_first_of(away, model::gpu_numbers(share.gres)) != away.end())
    return false;
  if (!state.follows(Rule::gives_unconsumable_gres) &&
      std::ranges::any_of(share.gres, [](const auto& wanted) { return wanted.count == model::kNeverUsedUp; }))
    return false;
  const auto pools =
      model::gres_pools(state.settings.gres_types, node.config.gres, node.gres_reported, node.core_count());
  for (const model::GresPool& pool : pools) {
    model::GresUse use;
    for (const auto* jobs : {&node.jobs, &node.completing_jobs})
      for (JobId id : *jobs)
        for (const model::NodeShare& other : state.job(id)->allocation->shares)
          if (other.node == node.id)
            for (const model::GresShare& held : other.gres)
              if (held.name == pool.name) model::add_gres_use(use, pool, held);
    for (const model::GresShare& wanted : share.gres)
      if (wanted.name == pool.name) model::add_gres_use(use, pool, wanted);
    if (!model::within(use, pool)) return false;
  }
  return std::ranges::all_of(share.gres, [&](const model::GresShare& wanted) {
    return std::ranges::find(pools, wanted.name, &model::GresPool::name) != pools.end();
  });
}

bool fits(const ClusterState& state, const Job& job, const Schedule::Start& start) {
  const model::Partition* partition = state.partition(start.partition);
  if (!partition || !(partition->state_up & model::partition_state::sched) || start.shares.empty()) return false;
  std::uint32_t minutes = model::time_limit_in(job, *partition);
  if (state.follows(Rule::starts_shortened_jobs) && start.time_limit != kNoVal32)
    minutes = std::min(minutes, start.time_limit);
  if (!reservations_allow(state, job, start, minutes)) return false;
  const bool sharing = shares_cores(*partition, job) || job.request->overcommit;
  model::NodeId previous = 0;
  for (const model::NodeShare& share : start.shares) {
    if (&share != &start.shares.front() && share.node <= previous) return false;
    previous = share.node;
    const Node* node = state.node(share.node);
    if (!node || !node->usable()) return false;
    if (!node->completing_jobs.empty() && (state.settings.node_epilog || node->may_have_epilog)) return false;
    if (!std::binary_search(partition->nodes.begin(), partition->nodes.end(), share.node)) return false;
    const bool boots = needs_boot(*node, start.boot_features);
    const bool conflicts =
        node->exclusive || ((start.whole_node || boots) && (!node->jobs.empty() || !node->completing_jobs.empty()));
    if (conflicts && (boots || !suspends_rivals(state, job, *partition, *node, start.whole_node))) return false;
    if (!sharing && taken(state, job, *partition, *node, share)) return false;
    if (!sharing && share.cores.empty() && node->cpus_used + share.cpus > node->config.cpus) return false;
    if (state.settings.cr_type & model::cr_bit::memory &&
        node->memory_used + share.memory_mib > node->config.real_memory)
      return false;
    if (!gres_fits(state, *node, share)) return false;
  }
  return true;
}

/// An allocation that nothing kept waiting started as it was submitted, which Slurm does with no other job (slurm 22.05
/// src/slurmctld/job_mgr.c job_allocate).
model::StartedBy started_by(const Job& job, bool backfilled) {
  if (backfilled) return model::StartedBy::backfill;
  const bool alone = !job.request->batch && !job.array && !job.het && !job.request->deadline;
  const bool waited = job.reason != JobReason::none || job.eligible_time != job.submit_time || job.restart_count != 0;
  return alone && !waited ? model::StartedBy::submission : model::StartedBy::main;
}

/// "a&b|c", read from left to right.
bool has_features(const Node& node, std::string_view wanted) {
  const auto active = split_names(node.features_active);
  bool has = true;
  for (char join = '&'; !wanted.empty();) {
    const std::size_t end = std::min(wanted.find_first_of("&|"), wanted.size());
    const bool one = std::ranges::find(active, wanted.substr(0, end)) != active.end();
    has = join == '&' ? has && one : has || one;
    if (end < wanted.size()) join = wanted[end];
    wanted.remove_prefix(std::min(end + 1, wanted.size()));
  }
  return has;
}

/// The job's first node with the features of --batch, or else its first one.
/// Source: slurm 22.05 src/slurmctld/node_scheduler.c pick_batch_host().
const Node& batch_host(const ClusterState& state, const Job& job) {
  if (state.follows(Rule::chooses_batch_host) && !job.request->batch_features.empty())
    for (const model::NodeShare& share : job.allocation->shares)
      if (const Node& node = *state.node(share.node); has_features(node, job.request->batch_features)) return node;
  return *state.node(job.allocation->shares.front().node);
}

/// The job's licenses may have changed since the plan was made.
bool requests_license_choice(const Job& job, std::string_view choice) {
  const auto alternatives = model::license_alternatives(job.request->licenses);
  return alternatives.empty() ? choice.empty() : std::ranges::count(alternatives, choice) != 0;
}

std::uint32_t predicted_run_s(const ClusterState& state, const Job& job) {
  const model::RunHistory* history = state.run_history.find(job.request->user_id);
  const std::optional<std::int64_t> predicted = history ? history->predict_s(job.time_limit) : std::nullopt;
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(predicted.value_or(kNoVal32), 1, kNoVal32));
}

std::uint32_t time_limit_of_start(const ClusterState& state, const Job& job, const Schedule::Start& start) {
  const std::uint32_t minutes = model::time_limit_at_start(job, *state.partition(start.partition), state.now);
  return start.time_limit == kNoVal32 ? minutes : std::min(minutes, start.time_limit);
}

bool is_within_budgets(const ClusterState& state, const Job& job, const Schedule::Start& start) {
  if (!state.budgets) return true;
  Job started = job;
  started.time_limit = time_limit_of_start(state, job, start);
  started.partition = start.partition;
  started.allocation = std::make_shared<const model::Allocation>(
      model::Allocation{.shares = start.shares, .whole_node = start.whole_node, .license_choice = start.license_choice});
  return budgets_cover_start(state, started);
}

/// The job, or the task that is split off for it, has its nodes now. 0 when it cannot start.
JobId start_job(ClusterState& state, const Schedule::Start& start, bool is_check = false) {
  const Job* found = state.job(start.job);
  if (!found) return {};
  if (start.task != kNoVal32) {
    if (!found->array) return {};
    found = state.array_task(found->array->array_job, start.task);
    if (!found || (found->array->task == kNoVal32 && found->id != start.job)) return {};
  }
  std::optional<Job> in_chosen_qos;
  if (start.qos != 0 && start.qos != found->qos) {
    std::vector<Job> choices = acct::in_each_qos(*state.books, *found);
    const auto chosen = std::ranges::find(choices, start.qos, &Job::qos);
    if (chosen == choices.end()) return {};
    found = &in_chosen_qos.emplace(std::move(*chosen));
  }
  if (!eligible(state, *found) || found->misses_deadline(state.now) || !(is_check || fits(state, *found, start)))
    return {};
  if (found->array && found->array->task == kNoVal32 && start.task == kNoVal32) return {};
  if (!requests_license_choice(*found, start.license_choice)) return {};
  if (!is_check && !is_within_budgets(state, *found, start)) return {};
  const auto ports = find_job_ports(state, found->request->resv_port_cnt, start.shares);
  std::vector<std::string> names;
  for (const model::NodeShare& share : start.shares) names.push_back(state.node(share.node)->config.name);
  const auto segments = channel_segments(state, *found->request, *state.partition(start.partition), names);
  const auto channels = find_imex_channels(state, std::max<std::size_t>(segments.size(), 1));
  if (!ports || !channels) {
    const JobReason reason = ports ? JobReason::imex_channels : JobReason::mpi_ports_busy;
    if (found->reason != reason) edit_job(state, found->id, [&](Job& job) { job.reason = reason; });
    return {};
  }
  if (found->fed && !Federating(state)->acquire(found->id)) return {};
  const JobId id = split_task(state, found->id, start.task);
  if (!id.v) return {};

  auto allocation = std::make_shared<model::Allocation>();
  allocation->shares = start.shares;
  allocation->whole_node = start.whole_node;
  allocation->license_choice = start.license_choice;
  allocation->resv_ports = ports->text;
  allocation->layer_licenses = start.layer_licenses;
  if (!channels->empty()) allocation->imex_channel = channels->front();
  for (std::size_t i = 0; i < segments.size(); ++i) allocation->segment_channels.push_back({(*channels)[i], segments[i]});
  state.last_step_port = ports->last_given;
  allocation->nodes = compress_hosts_sorted(names);
  const bool boots =
      std::ranges::any_of(start.shares, [&](const model::NodeShare& share) { return state.node(share.node)->asleep(); });
  edit_job(state, id, [&](Job& job) {
    if (in_chosen_qos) job = acct::in_qos(job, *state.books->qos.find(start.qos));
    job.started_by = started_by(job, start.backfilled);
    if (is_deferred(state, job)) job.eligible_time = state.now;
    const bool launch_waits = state.settings.controller_prolog || job.request->reboot == 1 || boots || job.buffer;
    job.state = {JobBase::running, launch_waits ? model::job_flag::configuring : 0};
    job.reason = JobReason::none;
    job.state_desc.clear();
    const bool keeps_list = state.follows(Rule::keeps_partition_order) && job.partition != start.partition;
    job.other_partitions = keeps_list ? job.partition : without_partition(job.partition, start.partition);
    job.partition = start.partition;
    job.allocation = allocation;
    job.preferred = start.preferred;
    job.reservation = start.reservation;
    job.batch_host = batch_host(state, job).config.name;
    job.failed_node.clear();
    job.start_time = state.now;
    job.last_sched_eval = state.now;
    job.sched_nodes.clear();
    job.time_limit_implied = has_implied_time_limit(state, job);
    job.time_limit = time_limit_of_start(state, job, start);
    // Without a limit Slurm shows an end a year away.
    job.end_time = state.now + (job.time_limit == kInfinite32 ? 365 * 24 * 3600 : std::int64_t{job.time_limit} * 60);
    if (state.follows(Rule::judges_nodes)) job.predicted_s = predicted_run_s(state, job);
    job.exit_code = job.derived_exit_code = 0;
    job.launched = false;
    job.next_step = 0;
    if (state.settings.preempt.gang()) job.turn = state.next_turn++;
  });
  give_nodes(state, *state.job(id));
  if (!start.boot_features.empty()) boot_for_features(state, id, start.boot_features);
  const Job& job = *state.job(id);
  if (job.request->reboot == 1) reboot_nodes_of(state, id);
  if (state.settings.controller_prolog)
    add_effect(state, {.job = id, .restart_count = job.restart_count, .action = effect::ControllerProlog{}});
  return id;
}

/// What begins when the job, and all that start with it, have their nodes.
void begin(ClusterState& state, JobId id) {
  await_power(state, id);
  if (!state.job(id)->state.has(model::job_flag::configuring)) launch(state, id);
  mail_begin(state, *state.job(id));
  if (!state.job(id)->buffer) tell_waiting(state, id, Effect::News::started);  // else with what slurm_bb_paths gives it
}

/// The components of a heterogeneous job start together or not at all.
void start_together(ClusterState& state, const std::vector<Schedule::Start>& starts, const model::HetPart& het) {
  const ClusterState before = state;
  std::vector<JobId> started;
  for (JobId component : het.components) {
    const auto start = std::ranges::find(starts, component, &Schedule::Start::job);
    const JobId id = start == starts.end() ? JobId{0} : start_job(state, *start);
    if (!id.v) return roll_back(state, before);
    started.push_back(id);
  }
  for (JobId id : started) begin(state, id);
}

void set_waiting(ClusterState& state, const Schedule::Wait& wait) {
  const Job* job = state.pending.find(wait.job.v);
  if (!job || !eligible(state, *job)) {
    // Reasons of held and dependent jobs are the state's own; the planner may say that a begin time is awaited.
    if (!job || wait.reason != JobReason::begin_time || job->priority == 0 || !job->dependencies.empty()) return;
  }
  if (job->reason == wait.reason && job->state_desc == wait.desc && job->sched_nodes == wait.sched_nodes &&
      (job->start_time == wait.expected_start))
    return;
  const bool was_deferred = is_deferred(state, *job);
  edit_job(state, wait.job, [&](Job& changed) {
    changed.reason = wait.reason;
    changed.state_desc = wait.desc;
    changed.start_time = wait.expected_start;
    changed.sched_nodes = wait.sched_nodes;
    changed.last_sched_eval = state.now;
    if (was_deferred && !is_deferred(state, changed))
      changed.eligible_time = std::max(changed.eligible_time, state.now);
  });
  move_if_budget_is_empty(state, wait.job);
}

}  // namespace

bool start_check_job(ClusterState& state, const Schedule::Start& start) {
  const JobId id = state.partition(start.partition) ? start_job(state, start, true) : JobId{};
  if (id.v) begin(state, id);
  return id.v != 0;
}

Reply apply_to(ClusterState& state, const Schedule& command) {
  for (const Schedule::Start& start : command.starts) {
    const crash::JobScope scope(start.job.v);
    const Job* job = state.job(start.job);
    if (job && job->het) {
      if (job->het->offset == 0) start_together(state, command.starts, *job->het);
    } else if (const JobId id = start_job(state, start); id.v) {
      begin(state, id);
    }
  }
  for (const Schedule::Wait& wait : command.waits) set_waiting(state, wait);
  return {};
}

}  // namespace flurm::state

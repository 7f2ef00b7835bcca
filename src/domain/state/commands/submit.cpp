// state/commands/submit.cpp — a job enters the queue.
#include <algorithm>

#include "base/words.hpp"
#include "fmt/format.h"
#include "model/job_sharing.hpp"
#include "state/accounting/accounting.hpp"
#include "state/accounting/budgets.hpp"
#include "state/jobs/accrual.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/cluster/federation.hpp"
#include "state/jobs/het_components.hpp"
#include "state/jobs/queue_room.hpp"
#include "state/reservations/reservations.hpp"
#include "state/rules.hpp"
#include "state/jobs/time_limit.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobReason;

/// The parts of the request that may have become impossible since the controller looked.
Errc still_valid(const ClusterState& state, const SubmitJob& command) {
  for (std::string_view name : split_names(command.partitions))
    if (!state.partition(name)) return Errc::invalid_partition_name;
  if (command.partitions.empty()) return Errc::default_partition_not_set;
  return may_use(state, command.request.reservation, command.request, command.partitions);
}

/// The highest tier first: as Slurm has them once it has looked at the job.
std::string by_tier(const ClusterState& state, std::string_view partitions) {
  auto names = split_names(partitions);
  std::ranges::stable_sort(names, std::greater{}, [&](auto name) { return state.partition(name)->priority_tier; });
  return fmt::format("{}", fmt::join(names, ","));
}

/// The user's last job, if it is among the few numbers before `id`.
const Job* recent_job_of(const ClusterState& state, std::uint32_t user_id, JobId id) {
  constexpr std::uint32_t kLookBack = 64;
  for (std::uint32_t back = 1; back <= kLookBack && back < id.v; ++back)
    if (const Job* job = state.job(JobId{id.v - back}); job && job->request->user_id == user_id) return job;
  return nullptr;
}

/// `id` and `record` are given for the copy of another cluster's job.
Reply submit(ClusterState& state, const SubmitJob& command, JobId id = {}, std::optional<model::Federated> record = {},
             bool is_check = false) {
  const bool is_copy = record.has_value();
  if (!is_copy && state.federation.self != 0) {
    auto own = origin_record(state, command);
    if (!own) return {.code = own.error().code, .text = own.error().text};
    record = std::move(*own);
  }
  if (auto room = check_room_for_job(state, command); !room)
    return {.code = room.error().code, .text = room.error().text};
  if (const Errc code = still_valid(state, command); code != Errc::success) return {.code = code};
  auto dependencies = command.dependencies;
  bind_dependencies(state, dependencies);
  if (!is_copy && !check_targets_known(state, command.request, dependencies)) return {.code = Errc::dependency};
  model::JobRequest request = command.request;
  auto charged_to = find_charged_to(state, request, command.partitions, is_check);
  if (!charged_to && is_check) charged_to = ChargedTo();
  if (!charged_to) return {.code = charged_to.error().code, .text = charged_to.error().text};
  if (auto able = check_expansion(state, dependencies, command.partitions, charged_to->qos); !able)
    return {.code = able.error().code, .text = able.error().text};
  std::uint32_t time_limit = command.time_limit;
  const std::uint32_t tasks = command.array ? command.array->pending.count() : 1;
  const model::BurstBuffer* buffer = command.buffer ? &*command.buffer : nullptr;
  if (auto within = within_submit_limits(state, request, *charged_to, command.partitions, tasks, buffer, time_limit);
      !within && !is_check)
    return {.code = within.error().code, .text = within.error().text};
  if (auto admitted = admit_to_budgets(state, request, *charged_to, command.partitions, buffer, time_limit);
      !admitted && !is_check)
    return {.code = admitted.error().code, .text = admitted.error().text};
  if (!is_copy) id = new_job_id(state);
  if (!id.v) return {.code = Errc::error_on_desc_to_record_copy};
  const auto is_self = [&](const model::Dependency& each) { return each.job == id; };
  if (std::ranges::any_of(dependencies, is_self))
    return {.code = Errc::dependency, .text = fmt::format("job {} would wait for itself", id.v)};

  Job job;
  job.id = id;
  job.fed = record;
  job.restart_count = is_copy ? record->run : 0;
  job.start_awaited = record && !record->local_only && !request.batch;
  const Job* earlier = recent_job_of(state, request.user_id, id);
  job.request = shared_with(std::move(request), earlier);
  job.assoc = charged_to->assoc;
  job.qos = charged_to->qos;
  job.payload = shared_with(command.payload, earlier);
  job.array = command.array;
  if (job.array) job.array->array_job = id;
  if (command.cron) job.cron = std::make_shared<const model::CronEntry>(*command.cron);
  if (command.buffer) job.buffer = std::make_shared<const model::BurstBuffer>(*command.buffer);
  job.partition = command.partitions;
  job.time_limit = is_check ? command.time_limit : time_limit;
  job.time_limit_implied = is_submitted_without_time_limit(state, job);
  job.dependencies = std::move(dependencies);
  job.submit_time = is_copy ? state.federation.submit_time_of_copy(id, state.now) : state.now;
  job.requeue_allowed =
      command.request.requeue == kNoVal16 ? state.settings.job_requeue : command.request.requeue != 0;

  if (command.request.priority == 0) {
    job.priority = 0;
    job.reason = JobReason::held_user;
  } else if (command.operator_priority && command.request.priority != kNoVal32) {
    job.priority = command.request.priority;
    job.direct_set_priority = true;
  } else {
    job.priority = next_priority(state, command.request);
  }
  const bool later = command.request.begin_time > state.now;
  const bool is_free = job.priority != 0 && job.dependencies.empty();
  if (later && (is_free || !state.follows(Rule::eligible_after_dependencies))) {
    job.eligible_time = command.request.begin_time;
  } else if (is_free) {
    job.eligible_time = state.now;
  }
  if (job.priority != 0) job.partition = by_tier(state, job.partition);
  if (job.priority != 0 && !job.dependencies.empty()) job.reason = JobReason::dependency;
  if (is_free && later) job.reason = JobReason::begin_time;
  job.accrue_time = accrues_from(state, job);
  job.last_sched_eval = state.now;
  const bool waits = !job.dependencies.empty();
  put_job(state, std::move(job));
  if (waits) refresh_dependencies_of(state, id);
  return {.job = id};
}

Reply drained(const ClusterState& state) { return {.code = Errc::submissions_disabled, .text = state.drain.text()}; }

}  // namespace

Errc submit_copy(ClusterState& state, const SubmitJob& command, JobId id, const model::Federated& record) {
  return state.drain.on ? Errc::submissions_disabled : submit(state, command, id, record).code;
}

Reply submit_check(ClusterState& state, const SubmitJob& command) { return submit(state, command, {}, {}, true); }

Reply apply_to(ClusterState& state, const SubmitJob& command) {
  return state.drain.on ? drained(state) : submit(state, command);
}

Reply apply_to(ClusterState& state, const SubmitHetJob& command) {
  if (state.drain.on) return drained(state);
  const ClusterState before = state;
  model::HetPart part;
  for (const SubmitJob& component : command.components) {
    Reply reply = submit(state, component);
    if (reply.code != Errc::success) {
      roll_back(state, before);
      return reply;
    }
    part.components.push_back(reply.job);
  }
  if (part.components.empty()) return {.code = Errc::einval};
  if (auto within = sum_within_submit_limits(state, part.components); !within) {
    roll_back(state, before);
    return {.code = within.error().code, .text = within.error().text};
  }
  for (JobId id : part.components) {
    edit_job(state, id, [&](Job& job) { job.het = part; });
    ++part.offset;
  }
  for (JobId id : part.components)
    if (auto admitted = admit_to_budgets(state, *state.job(id)); !admitted) {
      roll_back(state, before);
      return {.code = admitted.error().code, .text = admitted.error().text};
    }
  end_if_incomplete(state, part.leader());
  return {.job = part.leader()};
}

}  // namespace flurm::state

// state/commands/update_job.cpp — scontrol update job, hold and release.
// What may change when follows slurm 22.05 src/slurmctld/job_mgr.c _update_job(). Only the checks that a concurrent command
// could defeat are here: those of the job's state, hold, time limit and priority, of limits, and of what it refers to.
// All others belong in admission/job_update.cpp.
#include <algorithm>
#include <optional>

#include "acct/claim.hpp"
#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "model/client_rules.hpp"
#include "model/gres_request.hpp"
#include "model/job_size.hpp"
#include "model/priority.hpp"
#include "state/accounting/accounting.hpp"
#include "state/accounting/budgets.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/cluster/federation.hpp"
#include "state/jobs/priority.hpp"
#include "state/jobs/licenses.hpp"
#include "state/reservations/reservations.hpp"
#include "state/jobs/resize.hpp"
#include "state/jobs/checkpoints.hpp"
#include "state/rules.hpp"
#include "state/jobs/time_limit.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobReason;
using model::JobRequest;
namespace rule = model::job_rule;

/// What the job has already is no change, and to one that runs it is all the same when it had to start.
void leave_out(UpdateJobs& c, const Job& job) {
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(rule::same_is_none))
      if (member(c) == member(*job.request)) member(c).reset();
  });
  if (c.partitions == job.partition) c.partitions.reset();
  if (job.state.pending()) return;
  c.deadline.reset();
  c.time_min.reset();
}

/// More nodes, or more CPUs on each, are more tasks and CPUs in all.
void follow_counts(JobRequest& r, const UpdateJobs& c) {
  if (c.min_nodes || c.max_nodes || c.num_tasks || c.min_cpus || c.cpus_per_task || c.ntasks_per_node)
    r.trial_nodes = 0;
  const std::uint32_t on_each = r.pn_min_cpus == kNoVal16 ? 1 : std::max<std::uint16_t>(r.pn_min_cpus, 1);
  const std::uint32_t on_nodes = on_each * r.min_nodes;
  if (c.min_nodes) {
    if (r.num_tasks != kNoVal32) r.num_tasks = std::max(r.num_tasks, r.min_nodes);
    const std::uint32_t tasks = r.num_tasks == kNoVal32 ? r.min_nodes : r.num_tasks;
    const std::uint32_t each = r.cpus_per_task == kNoVal16 ? 1 : r.cpus_per_task;
    r.min_cpus = std::max({r.min_cpus, tasks * each, on_nodes});
  } else if (c.pn_min_cpus && !c.min_cpus) {
    r.min_cpus = on_nodes;
  }
  if (c.tres_per_task && r.num_tasks == kNoVal32) r.num_tasks = r.min_nodes;
  if (c.pn_min_memory) r.bitflags |= model::job_bit::memory_set;
}

}  // namespace

bool changes_attribute(const UpdateJobs& c, unsigned rules) {
  bool any = false;
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(rule::changes)) any = any || (attribute.has(rules) && member(c).has_value());
  });
  return any;
}

bool needs_pending_job(const UpdateJobs& c) {
  return c.partitions || c.dependency_text || c.reset_accrue_time || changes_attribute(c, rule::waiting);
}

void change_request(JobRequest& r, const UpdateJobs& c) {
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(rule::changes) && !attribute.has(rule::by_code))
      if (member(c)) member(r) = *member(c);
  });
  if (c.dependency_text) r.dependency = *c.dependency_text;
  if (c.qos) r.qos_list.clear();
  if (c.min_nodes) r.node_counts = "";
  if ((c.min_nodes || c.req_nodes) && model::follows(r, model::ClientRule::node_list_is_a_choice) &&
      !model::lists_nodes_of_tasks(r))
    r.any_of_nodes = count_hosts(r.req_nodes.str()).value_or(0) > r.min_nodes;
  follow_counts(r, c);
}

namespace {

/// The scale takes a look at all nodes, and serves all records of an array.
class SharedScale {
 public:
  const model::PriorityScale& of(ClusterState& state) {
    // A job that is resized has its usage counted.
    PersistentMap<acct::Usage>::diff(usage_, state.assoc_usage, [&](auto&&...) { scale_.reset(); });
    usage_ = state.assoc_usage;
    if (!scale_) scale_.emplace(scale_for_command(state));
    return *scale_;
  }

 private:
  PersistentMap<acct::Usage> usage_;
  std::optional<model::PriorityScale> scale_;
};

/// The least of those that it has in its partitions.
std::uint32_t priority_now(ClusterState& state, const Job& job, SharedScale& shared) {
  if (!state.settings.multifactor) return job.priority;
  const model::PriorityScale& scale = shared.of(state);
  std::uint32_t least = kNoVal32;
  for (const auto& partition : state.partitions)
    if (("," + job.partition + ",").find("," + partition->name + ",") != std::string::npos)
      least = std::min(least, model::priority_of(&scale, job, *partition));
  return least;
}

/// For a held job. Another reason can replace that of an operator's hold, so only a user's own holds are exempt.
/// Source: slurm 26.05 src/slurmctld/job_mgr.c _update_job().
bool release_needs_operator(const ClusterState& state, const Job& job) {
  if (state.follows(Rule::restricts_user_updates))
    return job.reason != JobReason::held_user && job.reason != JobReason::reservation_deleted;
  return job.reason == JobReason::held_admin ||
         (state.follows(Rule::guards_max_requeue_holds) && job.reason == JobReason::max_requeue);
}

Errc set_priority(ClusterState& state, Job& job, const UpdateJobs& c, SharedScale& scale) {
  const std::uint32_t asked = *c.priority;
  if (job.state.ended()) return Errc::job_finished;
  const bool needs_operator = release_needs_operator(state, job);
  if (asked == 0) {
    // The request's handler sees to this too, but not for a hold that was committed after it looked.
    const bool operators = job.priority == 0 && needs_operator;
    if (operators && !c.by_operator && state.follows(Rule::keeps_operators_holds)) return Errc::success;
    job.priority = 0;
    job.direct_set_priority = false;
    // A running job is held when it starts over.
    job.reason = c.by_operator && !c.hold_by_user.value_or(false) ? JobReason::held_admin : JobReason::held_user;
    job.state_desc.clear();
    if (job.state.pending()) job.eligible_time = {};
    return Errc::success;
  }
  if (asked == kInfinite32) {  // release
    const bool resets_priority = state.follows(Rule::release_resets_priority) && c.by_operator && job.direct_set_priority;
    if (job.priority != 0 && !resets_priority) return Errc::success;
    if (needs_operator && !c.by_operator) return Errc::access_denied;
    job.priority = next_priority(state, *job.request);
    job.direct_set_priority = false;
  } else {
    if (job.priority == 0) return Errc::job_held;
    if (!c.by_operator && asked > priority_now(state, job, scale)) return Errc::access_denied;
    job.priority = asked;
    job.direct_set_priority = c.by_operator;
    if (state.follows(Rule::priority_clears_nice) && c.by_operator && !c.nice && job.request->nice != kNiceOffset) {
      auto request = std::make_shared<JobRequest>(*job.request);
      request->nice = kNiceOffset;
      job.request = std::move(request);
    }
  }
  const bool was_held = job.reason == JobReason::held_admin || job.reason == JobReason::held_user ||
                        job.reason == JobReason::max_requeue || job.reason == JobReason::reservation_deleted;
  if (!was_held) return Errc::success;
  job.reason = JobReason::none;
  job.state_desc.clear();
  if (job.state.pending()) {
    job.state.flags &= ~(model::job_flag::special_exit | model::job_flag::reservation_deleted);
    if (state.follows(Rule::checks_updates_as_submissions)) job.state.flags &= ~model::job_flag::requeue_hold;
    if (job.dependencies.empty()) job.eligible_time = std::max(state.now, job.request->begin_time);
  }
  return Errc::success;
}

/// Owners may ask for more time as long as the job waits, up to their partition's limit.
bool partition_allows(const ClusterState& state, const std::string& partitions, std::uint32_t time_limit) {
  const model::Partition* partition = state.partition(std::string_view(partitions).substr(0, partitions.find(',')));
  return partition && partition->max_time >= time_limit;
}

/// With --continue, the job may be about to exit for the signal, which must not count as its finish.
bool may_signal_again(const Job& job) { return !job.preempt_time && job.request->continue_count == 0; }

Errc set_time_limit(const ClusterState& state, Job& job, const UpdateJobs& c) {
  const std::uint32_t asked = *c.time_limit;
  if (job.state.ended()) return Errc::job_finished;
  const std::uint32_t least = c.time_min.value_or(job.request->time_min);
  if (least != kNoVal32 && asked < least) return Errc::invalid_time_min_limit;
  const std::string& partitions = c.partitions ? *c.partitions : job.partition;
  if (!c.by_operator && asked > job.time_limit && !(job.state.pending() && partition_allows(state, partitions, asked)))
    return Errc::access_denied;
  if (job.state.running() || job.state.suspended()) {
    const std::int64_t length = asked == kInfinite32 ? 365 * 24 * 3600 : std::int64_t{asked} * 60;
    const bool is_current = state.follows(Rule::follows_new_end_times);
    // The resume adds the suspension that is in progress.
    const TimeS earliest = is_current && job.state.suspended() ? job.suspend_time : state.now;
    if (!job.preempt_time)  // else it is in its grace time, which stays what it is
      job.end_time = std::max(job.start_time + length + job.suspended_s, earliest);
    if (may_signal_again(job) || !is_current) job.time_limit_signaled = {};
  }
  job.time_limit = asked;
  return Errc::success;
}

/// Another account, QOS, wckey or partition is another place in the books.
Errc change_charged_to(const ClusterState& state, Job& job, JobRequest& request, const UpdateJobs& c) {
  if (!c.account && !c.qos && !c.wckey && !c.partitions) return Errc::success;
  const auto charged_to = find_charged_to(state, request, c.partitions.value_or(job.partition), c.by_operator);
  if (!charged_to) return charged_to.error().code;
  if (charged_to->qos != job.qos && !job.state.pending()) return Errc::job_not_pending;
  if (c.qos && charged_to->qos != job.qos) job.qos_by_operator = c.by_operator;
  job.assoc = charged_to->assoc;
  job.qos = charged_to->qos;
  if (job.reason == JobReason::invalid_account || job.reason == JobReason::invalid_qos) job.reason = JobReason::none;
  return Errc::success;
}

/// A running job holds its new licenses at once, so it cannot get alternatives.
Errc change_held_licenses(Job& job, const UpdateJobs& c) {
  if (!c.licenses || job.state.pending()) return Errc::success;
  if (!job.state.running()) return Errc::job_not_pending_nor_running;
  if (!c.by_operator && !c.licenses->empty()) return Errc::access_denied;
  if (c.licenses->contains('|')) return Errc::invalid_licenses;
  if (job.allocation && !job.allocation->license_choice.empty()) {
    auto allocation = std::make_shared<model::Allocation>(*job.allocation);
    allocation->license_choice.clear();
    job.allocation = std::move(allocation);
  }
  return Errc::success;
}

/// A running job cannot leave its reservation if its QOS or partition requires one.
Errc may_leave_reservation(const ClusterState& state, const Job& job) {
  if (acct::qos_flags(*state.books, job.qos) & acct::qos_flag::req_resv) return Errc::invalid_qos;
  const model::Partition* partition = state.partition(job.partition);
  return partition && partition->flags & model::partition_flag::req_resv ? Errc::access_denied : Errc::success;
}

/// Asking for more is held against the limits again; one who is beyond them already may do as he likes.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c _update_job().
Errc check_limits(ClusterState& state, const Job& before, const Job& after, const UpdateJobs& c) {
  if (c.by_operator || !before.state.pending()) return Errc::success;
  const auto within = [&](const Job& job) {
    ClusterState alone = state;  // what the job itself counts for does not stand against it
    count_submitted(alone, &before, nullptr);
    std::uint32_t time_limit = job.time_limit;
    return within_submit_limits(alone, *job.request, {job.assoc, job.qos}, job.partition, job.pending_count(),
                                job.buffer.get(), time_limit);
  };
  if (within(after) || !within(before)) return Errc::success;
  return Errc::accounting_policy;
}

/// An operator's value overrides limits until the user changes what they depend on.
/// Source: slurm 26.05 src/slurmctld/job_mgr.c _update_job(), ADMIN_SET_LIMIT.
std::uint8_t overrides_after(std::uint8_t before, const UpdateJobs& c) {
  namespace bit = model::limit_override;
  const int time = c.time_limit || c.end_time ? bit::time : 0;
  const int size = (c.min_cpus || c.max_cpus ? bit::cpus : 0) |
                   (c.min_nodes || c.max_nodes || c.num_tasks ? bit::nodes : 0) | (c.pn_min_memory ? bit::memory : 0);
  if (c.by_operator) return static_cast<std::uint8_t>(before | time | size);
  if (c.partitions || c.qos || c.account) return 0;
  const bool resizes = size || c.cpus_per_task || c.pn_min_cpus || c.req_nodes || c.shared || changes_tres(c);
  return static_cast<std::uint8_t>((resizes ? before & bit::time : before) & ~time);
}

/// A CPU count that followed from the GPUs is derived again, so that it can also fall.
void follow_cpus_of_devices(const JobRequest& before, JobRequest& r, const model::Settings& settings) {
  if (before.min_cpus != model::cpus_of_devices(before, settings.gres_types)) return;
  const std::uint32_t tasks = r.num_tasks == kNoVal32 || r.overcommit ? r.min_nodes : r.num_tasks;
  const std::uint32_t of_tasks = model::count32(tasks, r.cpus_per_task == kNoVal16 ? 1 : r.cpus_per_task);
  const std::uint32_t of_nodes = model::count32(r.min_nodes, r.pn_min_cpus == kNoVal16 ? 1 : r.pn_min_cpus);
  r.min_cpus = std::max({model::cpus_of_devices(r, settings.gres_types), of_tasks, of_nodes, 1U});
  r.max_cpus = std::max(r.max_cpus, r.min_cpus);
}

/// All records of an array get the same dependencies. The search for a circle may take the whole queue, and is made once.
class Circles {
 public:
  Errc of(const ClusterState& state, JobId self, const std::vector<model::Dependency>& bound) {
    if (self == self_ && bound == bound_) return code_;
    self_ = self;
    bound_ = bound;
    return code_ = circle_of(state, self, bound);
  }

 private:
  JobId self_;
  std::vector<model::Dependency> bound_;
  Errc code_ = Errc::success;
};

/// What is found out once for all jobs of a command.
struct Shared {
  Circles circles;
  SharedScale scale;
  std::shared_ptr<const acct::Books> books;  // with absolute limits; null until needed
  bool names_one_job = false;                // and no array, even if that has only one task left
};

Errc update(ClusterState& state, JobId id, const UpdateJobs& c, Shared& shared);

/// With all else that is asked, or not at all.
Errc update_with_size(ClusterState& state, JobId id, const UpdateJobs& c, Shared& shared) {
  const ClusterState before = state;
  UpdateJobs others = c;
  others.min_nodes.reset();
  others.req_nodes.reset();
  Errc code = update(state, id, others, shared);
  if (code == Errc::success) code = resize(state, id, c);
  if (code != Errc::success) roll_back(state, before);
  return code;
}

/// The same for less memory.
Errc update_with_memory(ClusterState& state, JobId id, const UpdateJobs& c, Shared& shared) {
  const ClusterState before = state;
  UpdateJobs others = c;
  others.pn_min_memory.reset();
  Errc code = update(state, id, others, shared);
  if (code == Errc::success && state.job(id)->state.running())
    code = order_less_memory(state, *state.job(id), *c.pn_min_memory);
  if (code != Errc::success) roll_back(state, before);
  return code;
}

/// An end that is moved moves the time limit by whole minutes.
void set_end_time(Job& job, TimeS end) {
  const std::int64_t moved_s = end - job.end_time;
  job.end_time = end;
  if (job.time_limit == kInfinite32 || job.time_limit == kNoVal32)
    job.time_limit = static_cast<std::uint32_t>(std::max<std::int64_t>((end - job.start_time) / 60, 0));
  else
    job.time_limit = static_cast<std::uint32_t>(std::max<std::int64_t>(job.time_limit + (moved_s + 30) / 60, 0));
}

Errc update(ClusterState& state, JobId id, const UpdateJobs& asked, Shared& shared) {
  Job job = *state.job(id);
  UpdateJobs c = asked;
  leave_out(c, job);
  if (job.state.ended()) return Errc::job_finished;
  // It is ahead of all other jobs, and would stay there with a larger request.
  if (state.follows(Rule::restricts_user_updates) && !c.by_operator && job.state.has(model::job_flag::expediting))
    return Errc::not_supported;
  if (c.pn_min_memory && job.state.running() && state.follows(Rule::reduces_memory))
    return update_with_memory(state, id, c, shared);
  if ((c.min_nodes || c.req_nodes) && (job.state.running() || job.state.suspended()))
    return update_with_size(state, id, c, shared);
  if (needs_pending_job(c) && (!job.state.pending() || job.runs_elsewhere())) return Errc::job_not_pending;
  if (const Errc code = change_held_licenses(job, c); code != Errc::success) return code;
  const bool is_checked = state.follows(Rule::checks_updates_before_log);
  if (!is_checked && !c.by_operator) {
    if (changes_attribute(c, rule::operators)) return Errc::access_denied;
    if (c.contiguous && *c.contiguous >= job.request->contiguous) return Errc::access_denied;
  }
  if (c.account && !job.state.pending()) return Errc::job_not_pending;
  if (!is_checked && c.deadline && *c.deadline < state.now) return Errc::invalid_time_value;
  if (!is_checked && c.nice && !c.by_operator && *c.nice < kNiceOffset) return Errc::access_denied;
  auto request = std::make_shared<JobRequest>(*job.request);
  change_request(*request, c);
  if (state.follows(Rule::avoids_without_excluding) && asked.exc_nodes && job.recovery) job.recovery->avoided_nodes.clear();
  if (!state.follows(Rule::updates_node_choice)) request->any_of_nodes = job.request->any_of_nodes;
  if (state.follows(Rule::has_current_limits) && c.time_limit) request->time_limit = *c.time_limit;
  // As in Slurm, a job whose minimum an operator has lowered gets no more nodes than it needs.
  if (state.follows(Rule::updates_node_choice) && c.by_operator && request->min_nodes != job.request->min_nodes &&
      request->min_nodes < request->max_nodes && !c.max_nodes)
    request->bitflags |= model::job_bit::use_min_nodes;
  if (changes_tres(c))
    if (auto settled = model::settle_gres(*request, state.settings); !settled) return settled.error().code;
  if (state.follows(Rule::updates_cpus_of_gres) && changes_tres(c) && !c.min_cpus)
    follow_cpus_of_devices(*job.request, *request, state.settings);
  if (c.requeue == 0) request->retry_count = 0;
  if (c.requeue == 0) end_continuations(job, *request, shared.names_one_job && c.uid == request->user_id);
  if (job.recovery) job.recovery->kept = {};  // it is ahead of other jobs only for the request that it ran with
  const Job before = job;
  if (const Errc code = change_charged_to(state, job, *request, c); code != Errc::success) return code;
  const std::uint32_t old_nice = job.request->nice;
  if (request->max_nodes != 0 && request->max_nodes != kNoVal32 && request->max_nodes < request->min_nodes)
    return Errc::invalid_node_count;
  job.request = request;
  if (c.licenses) recount_layers(state, job);
  if (c.reservation) {
    if (!job.state.pending() && !job.state.running()) return Errc::job_not_pending_nor_running;
    const std::string& partitions =
        state.follows(Rule::checks_updates_as_submissions) && c.partitions ? *c.partitions : job.partition;
    if (const Errc code = may_use(state, *c.reservation, *request, partitions); code != Errc::success) return code;
    if (state.follows(Rule::keeps_required_reservations) && job.state.running() &&
        model::reservation_names(*c.reservation).empty())
      if (const Errc code = may_leave_reservation(state, job); code != Errc::success) return code;
    if (job.state.running()) job.reservation = c.reservation->substr(0, c.reservation->find(','));
  }

  if (c.nice && job.priority != 0 && !job.direct_set_priority && !state.settings.multifactor) {
    const std::int64_t priority = std::int64_t{job.priority} + old_nice - *c.nice;
    job.priority = static_cast<std::uint32_t>(std::clamp<std::int64_t>(priority, 1, 0xfffffffd));
  }
  if (c.priority)
    if (const Errc code = set_priority(state, job, c, shared.scale); code != Errc::success) return code;
  if (c.time_limit)
    if (const Errc code = set_time_limit(state, job, c); code != Errc::success) return code;
  if (c.time_min && job.time_limit != kNoVal32 && *c.time_min > job.time_limit) return Errc::invalid_time_min_limit;
  if (c.end_time) {
    if (!job.state.running()) return Errc::job_not_running;
    if (!is_checked && *c.end_time < state.now) return Errc::invalid_time_value;
    if (!c.by_operator && *c.end_time >= job.end_time) return Errc::access_denied;
    if (state.follows(Rule::follows_new_end_times) && *c.end_time > job.end_time && may_signal_again(job))
      job.time_limit_signaled = {};
    set_end_time(job, *c.end_time);
  }
  if (c.partitions) {
    for (std::string_view name : split_names(*c.partitions))
      if (!state.partition(name)) return Errc::invalid_partition_name;
    job.partition = *c.partitions;
  }
  if (c.time_limit || c.end_time) job.time_limit_implied = false;
  if (job.state.pending() && (c.account || c.qos || c.partitions) && has_implied_time_limit(state, job)) {
    if (!shared.books) shared.books = books_with_absolute_limits(state);
    imply_time_limit(state, *shared.books, job);
  }
  if (const Errc code = check_limits(state, before, job, c); code != Errc::success) return code;
  const bool costs_more = job.time_limit > before.time_limit || (c.licenses && !c.licenses->empty());
  if (costs_more && !job.state.pending() && !budgets_cover_change(state, job)) return Errc::accounting_policy;
  if (state.follows(Rule::has_current_limits)) job.limits_overridden = overrides_after(job.limits_overridden, c);
  if (c.reset_accrue_time && job.accrue_time) job.accrue_time = state.now;
  if (c.requeue) job.requeue_allowed = *c.requeue != 0;
  if (c.array_throttle && job.array) job.array->max_running = *c.array_throttle;
  if (c.begin_time && job.priority != 0 && job.dependencies.empty()) {
    job.eligible_time = std::max(*c.begin_time, state.now);
    if (*c.begin_time > state.now) job.reason = JobReason::begin_time;
  }
  if (c.dependency_text) {
    auto dependencies = c.dependencies;
    const JobId self = job.array ? job.array->array_job : job.id;
    bind_dependencies(state, dependencies);
    const bool is_copy = job.fed && model::origin_of(job.id) != state.federation.self;
    if (state.follows(Rule::checks_updates_as_submissions) && !is_copy && !check_targets_known(state, *request, dependencies))
      return Errc::dependency;
    if (const Errc code = shared.circles.of(state, self, dependencies); code != Errc::success) return code;
    if (auto able = check_expansion(state, dependencies, job.partition, job.qos); !able) return able.error().code;
    const bool is_unchanged =
        state.follows(Rule::eligible_after_dependencies) && job.dependencies.empty() && dependencies.empty();
    job.dependencies = std::move(dependencies);
    if (job.priority != 0 && !is_unchanged) {
      job.reason = job.dependencies.empty() ? JobReason::none : JobReason::dependency;
      job.eligible_time = job.dependencies.empty() ? std::max(state.now, job.request->begin_time) : TimeS{};
    }
  }
  // The description is that of the old reason.
  if (job.reason != before.reason && state.follows(Rule::clears_old_descriptions)) job.state_desc.clear();
  if (c.name) state.dependencies_stale = true;  // singletons
  job.priority_reached.clear();  // or it could keep what another QOS or size gave it
  put_job(state, std::move(job));
  if (state.dependent.find(id.v)) refresh_dependencies_of(state, id);
  return Errc::success;
}

}  // namespace

Reply apply_to(ClusterState& state, const UpdateJobs& command) {
  Reply reply;
  UpdateJobs change = command;  // each job has its own copy: without the names of all
  change.targets.clear();
  Shared shared;
  for (const Target& target : command.targets) {
    const auto jobs = resolve(state, target);
    if (jobs.empty()) reply.results.push_back({.job = target.job, .code = Errc::invalid_job_id});
    shared.names_one_job =
        command.targets.size() == 1 && jobs.size() == 1 && !(target.whole_array && state.job(jobs.front())->array);
    for (JobId id : jobs) {
      const Job& job = *state.job(id);
      TargetResult result{.job = job.array ? job.array->array_job : id};
      if (job.array) result.task = job.array->task;
      const auto apply_change = [&] { return update(state, id, change, shared); };
      result.code = job.fed ? update_federated(state, id, change, apply_change) : apply_change();
      reply.results.push_back(result);
    }
  }
  for (const TargetResult& result : reply.results)
    if (result.code != Errc::success && reply.code == Errc::success) reply.code = result.code;
  return reply;
}

}  // namespace flurm::state

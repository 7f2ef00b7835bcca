// federation/origin.cpp — this cluster's own jobs: it distributes their copies and keeps their locks.
#include <bit>

#include "federation/protocol.hpp"

namespace flurm::fed {
namespace {

using model::Job;
using model::JobBase;

/// A lock that is not used, or an update that is not confirmed, within this time is investigated.
constexpr std::int64_t kResponseTimeoutS = 30;
/// How long a job that was taken over from slurmctld waits to learn whether a sibling has started it.
constexpr std::int64_t kTakeoverTimeoutS = 120;

/// Slurm's messages have no numbers, so only its start time tells a repeated message about an earlier run.
bool is_of_this_run(const Job& job, TimeS start) { return job.restart_count == 0 || start > job.fed->issued; }

/// Slurm starts jobs without our lock. So may FLURM have done, while this cluster ran Slurm.
bool may_run_unlocked(const Federation& federation, ClusterId cluster, const Job& job, TimeS start) {
  return (!federation.sibling(cluster)->runs_flurm() || job.fed->awaited & cluster_bit(cluster)) &&
         is_of_this_run(job, start);
}

}  // namespace

void Protocol::revoke(JobId id, Record& record, ClusterSet from) {
  from &= federation_.others();
  if (!from) return;
  send(from, {.kind = Kind::complete, .job = id, .state = static_cast<std::uint32_t>(JobBase::cancelled), .time = now_},
       record);
  record.last_revoke = record.last_message;
  record.active &= ~from;
  record.updating &= ~from;
}

/// The clusters that should have the released job in their queues. Updates Record::route.
ClusterSet Protocol::destinations(const Job& job, Record& record) {
  Routing& routing = federation_.routing;
  ClusterSet candidates = record.viable & ~record.declined & ~record.deferred & ~routing.disabled;
  if (routing.policy == Policy::all) {
    record.route = 0;
    return candidates;
  }
  if (record.holder != 0) return cluster_bit(record.holder);
  ClusterSet ready = 0;
  for (const Member& member : federation_.members) {
    const Sibling* sibling = federation_.sibling(member.id);
    if (member.accepts_jobs() && (!sibling || sibling->reachable)) ready |= cluster_bit(member.id);
  }
  if (candidates & ready) candidates &= ready;
  if (!(candidates & cluster_bit(record.route))) record.route = routing.choose(candidates, demand_of(job));
  return cluster_bit(record.route);
}

void Protocol::distribute(const Job& job, Record& record) {
  const ClusterSet holder = cluster_bit(record.holder);
  const ClusterSet wanted = record.started     ? 0
                            : is_released(job) ? destinations(job, record)
                                               : record.viable & ~record.declined & own_bit();
  revoke(job.id, record, record.active & ~wanted & ~holder);
  ClusterSet fresh = 0;
  for (auto& [id, sibling] : federation_.siblings) {
    if (!(wanted & ~record.active & cluster_bit(id))) continue;
    if (sibling.has_room())
      fresh |= cluster_bit(id);
    else
      sibling.overflowed |= sibling.reachable;
  }
  send(fresh, {.kind = Kind::submit, .job = job.id, .viable = record.viable, .run = record.run}, record);
  record.active = (record.active & ~own_bit()) | fresh | holder | (wanted & own_bit());
}

void Protocol::settle_own(const Job& job) {
  Record record = *job.fed;
  if (record.run != job.restart_count) {
    revoke(job.id, record, record.end_reported ? 0 : record.active);
    record = {.request = record.request,
              .clusters = record.clusters,
              .local_only = record.local_only,
              .viable = federation_.viable(record.clusters, job.request->cluster_features, record.local_only)
                            .value_or(record.viable),
              .active = own_bit(),
              .run = job.restart_count,
              .issued = now_,
              .last_message = record.last_message,
              .last_revoke = record.last_revoke};
  }
  if (job.allocation) {
    record.holder = federation_.self;
    record.started = true;
  }
  if (job.state.ended()) {
    revoke(job.id, record, record.active & ~(record.end_reported ? cluster_bit(record.holder) : 0));
    if (!job.dependencies.empty()) send(std::exchange(record.watchers, 0), {.kind = Kind::watch, .job = job.id});
    record.due = {};
    return store(job, record);
  }
  // As in Slurm, a held job gets no new copies, not even at its origin, and is revoked only when it loses that one.
  const bool stays_inactive = job.priority == 0 && !record.started && !(record.active & own_bit());
  distribute(job, record);
  request_watches(job, record);
  const bool revoked = !(record.active & own_bit()) && (!stays_inactive || job.state.has(model::job_flag::revoked));
  if (stays_inactive) record.active &= ~own_bit();
  record.blocked = revoked || record.holder != 0 || record.backs_off || is_inactive();
  if (record.started) record.due = {};
  store(job, record);
  if (revoked != job.state.has(model::job_flag::revoked))
    jobs_.edit(job.id, [](Job& changed) { changed.state.flags ^= model::job_flag::revoked; });
}

bool Protocol::may_lock(const Job& job, ClusterId cluster) const {
  const Record& record = *job.fed;
  if (!is_released(job) || record.started || (record.holder != 0 && record.holder != cluster)) return false;
  if (!(record.active & ~record.updating & cluster_bit(cluster))) return false;
  // Also for the awaited sibling itself: its request may be an old one, queued ahead of the report of a start.
  if (record.awaited & federation_.others() && now_ - federation_.resumed < kTakeoverTimeoutS) return false;
  if (const Sibling* asking = federation_.sibling(cluster)) {
    if (!asking->acknowledged(record.last_revoke)) return false;  // it asks for a copy that is about to be removed
    // Slurm replaces even a running copy when a submission is repeated.
    if (!asking->runs_flurm() && !asking->acknowledged(asking->resent_up_to)) return false;
  }
  // While we had no leader, two or more Slurm siblings may have agreed to start it.
  if (record.issued > federation_.resumed || std::popcount(record.active & ~own_bit()) < 2) return true;
  for (const auto& [id, sibling] : federation_.siblings)
    if (record.active & cluster_bit(id) && id != cluster && sibling.sync_deadline > now_) return false;
  return true;
}

bool Protocol::acquire_own(const Job& job) {
  if (job.fed->local_only || may_lock(job, federation_.self)) return true;
  Record record = *job.fed;
  record.backs_off = true;
  record.due = now_ + 2;
  store(job, record);
  return false;
}

bool Protocol::receive_own(ClusterId from, const Job& job, const Message& message) {
  Record record = *job.fed;
  switch (message.kind) {
    case Kind::lock:
      if (!may_lock(job, from)) return false;
      record.holder = from;
      record.awaited &= ~cluster_bit(from);
      record.changed = now_;
      record.due = now_ + kResponseTimeoutS;
      break;
    case Kind::unlock:
      if (record.holder == from && !record.started) record.holder = 0;
      break;
    case Kind::updated:
      // A copy that could not be updated is replaced.
      if (message.code != 0 && record.holder != from) revoke(job.id, record, record.updating & cluster_bit(from));
      record.updating &= ~cluster_bit(from);
      break;
    case Kind::rejected:
      copy_rejected(from, job, static_cast<Errc>(message.code));
      break;
    case Kind::start:
      copy_started(from, job, message.time);
      break;
    case Kind::complete:
      copy_ended(from, job, {job.id, message.state, message.code, message.time});
      break;
    case Kind::requeue:
      if (record.holder == from && job.state.pending() && forward_requeue(job.id) == Errc::success &&
          message.flags & (model::job_flag::requeue_hold | model::job_flag::special_exit))
        jobs_.edit(job.id, [](Job& changed) {
          changed.priority = 0;
          changed.reason = model::JobReason::held_user;
        });
      break;
    case Kind::cancel:
      jobs_.signal(job.id, message.signal, static_cast<std::uint16_t>(message.flags), message.uid);
      break;
    case Kind::resolved:
      receive_results(from, job, message.dependencies);
      break;
    default:
      break;
  }
  store(job, record);
  return true;
}

void Protocol::copy_rejected(ClusterId by, const Job& job, Errc code) {
  Record record = *job.fed;
  if (!job.state.pending() || !(record.active & cluster_bit(by)) || record.holder == by) return;
  const bool transient =
      code == Errc::eagain || code == Errc::error_on_desc_to_record_copy || code == Errc::submissions_disabled;
  (transient ? record.deferred : record.declined) |= cluster_bit(by);
  if (transient && !record.due) record.due = now_ + (code == Errc::eagain ? 3 : kResponseTimeoutS);
  revoke(job.id, record, cluster_bit(by));  // the rejection may be of an earlier copy
  store(job, record);
  if (!(record.viable & ~record.declined) && record.holder == 0)
    jobs_.reject(job.id, fmt::format("rejected by cluster {} with error {}", federation_.member(by)->name,
                                     static_cast<std::int32_t>(code)));
}

void Protocol::copy_started(ClusterId by, const Job& job, TimeS time) {
  Record record = *job.fed;
  if (record.holder != by) {
    // A copy whose lock an operator released is being revoked.
    if (!may_run_unlocked(federation_, by, job, time)) return;
    if (!record.started && record.awaited & cluster_bit(record.holder)) record.holder = 0;  // slurmctld's file was old
    if (record.holder != 0 || !job.state.pending()) {
      revoke(job.id, record, cluster_bit(by));
      return store(job, record);
    }
  }
  if (record.started || !job.state.pending()) return;
  record.holder = by;
  record.started = true;
  record.changed = now_;
  jobs_.edit(job.id, [&](Job& changed) {
    changed.fed = record;
    changed.state.flags |= model::job_flag::revoked;
    changed.start_time = changed.end_time = time;
    changed.reason = model::JobReason::none;
    changed.state_desc.clear();
    changed.sched_nodes.clear();
    changed.dependencies.clear();
  });
}

void Protocol::copy_ended(ClusterId at, const Job& job, const JobSummary& end) {
  Record record = *job.fed;
  const bool from_slurm = !federation_.sibling(at)->runs_flurm();
  const bool without_lock = !record.started && !(cluster_bit(record.holder) & ~record.awaited) &&
                            (record.active | record.awaited) & cluster_bit(at) &&
                            may_run_unlocked(federation_, at, job, end.start_time);
  if (!job.state.pending() || (record.holder != at && !without_lock)) return;
  record.holder = at;
  record.started = record.end_reported = true;
  revoke(job.id, record, record.active & ~cluster_bit(at));
  JobBase base = model::JobState::from_number(end.state).base;
  // Slurm reports a node failure as the end, but requeues its copy.
  const bool requeued_there = from_slurm && job.requeue_allowed && job.request->batch &&
                              (base == JobBase::node_fail || base == JobBase::pending);
  if ((record.requeuing || requeued_there) && !record.cancelled)
    base = JobBase::pending;
  else if (base <= JobBase::suspended || base > JobBase::oom)
    base = JobBase::cancelled;
  store(job, record);
  jobs_.finish(job.id, base, end.exit_code);
}

void Protocol::reconcile_own(ClusterId with, const Job& job, const JobSummary* theirs, const Message& sync) {
  Record record = *job.fed;
  const Sibling& sibling = *federation_.sibling(with);
  const ClusterSet bit = cluster_bit(with);
  record.watchers &= ~bit;  // it may have forgotten them
  const auto state = model::JobState::from_number(theirs ? theirs->state : 0);
  const bool is_stale = !sibling.acknowledged(record.last_message) ||
                        (sibling.runs_flurm() ? sync.received < std::min(record.last_message, sibling.last_sent)
                                              : record.changed >= sync.time);
  // A FLURM holder has reported this already, unless it ran Slurm then.
  if (theirs && !state.pending() &&
      (may_run_unlocked(federation_, with, job, theirs->start_time) || (sibling.runs_flurm() && record.holder == with)))
    return state.finished() ? copy_ended(with, job, *theirs) : copy_started(with, job, theirs->start_time);
  if (record.awaited & bit && sibling.runs_flurm() && sync.received == 0) {
    ++federation_.siblings.at(with).syncs_wanted;  // it still takes us for Slurm, and may use a lock of that time
  } else if (record.awaited & bit) {
    record.awaited &= ~bit;
    if (record.holder == with && !record.started) record.holder = 0;
  }
  if (is_stale || job.state.ended()) return store(job, record);
  if (record.holder == with && record.started) {
    if (theirs && state.finished()) return copy_ended(with, job, *theirs);
    // It ended and was purged there, or that cluster lost its state. It may have run, so it is not repeated.
    if (!theirs)
      return copy_ended(with, job, {job.id, static_cast<std::uint32_t>(JobBase::cancelled), 0, job.start_time});
    // Slurm was restarted from a state before the start, and has killed the processes.
    if (!sibling.runs_flurm() && state.pending()) return copy_ended(with, job, *theirs);
  } else if (!theirs) {
    if (record.holder == with) record.holder = 0;
    record.active &= ~bit;
    record.updating &= ~bit;
  } else if (state.pending()) {
    if (record.holder == with && !sibling.runs_flurm()) record.holder = 0;  // Slurm holds a lock only within a cycle
    revoke(job.id, record, bit & ~record.active);
  }
  store(job, record);
}

void Protocol::expire_own(const Job& job) {
  Record record = *job.fed;
  record.backs_off = false;
  record.deferred = 0;
  record.due = {};
  if (now_ - record.changed >= kResponseTimeoutS) {
    revoke(job.id, record, record.updating & ~cluster_bit(record.holder));
    if (const auto holder = federation_.siblings.find(record.holder); holder != federation_.siblings.end())
      ++holder->second.syncs_wanted;
  }
  if (record.holder != 0 || record.updating) record.due = now_ + kResponseTimeoutS;
  store(job, record);
}

Errc Protocol::forward_signal(JobId id, std::uint16_t signal, std::uint16_t flags, std::uint32_t uid) {
  const JobPtr job = find(id);
  Record record = *job->fed;
  flags &= static_cast<std::uint16_t>(~kill_flag::fed_requeue);
  const bool cancels = signal == kKillSignal && !(flags & (kill_flag::steps_only | kill_flag::job_batch));
  if ((!cancels || record.cancelled) && !federation_.sibling(record.holder)->has_room())
    return cancels ? Errc::success : Errc::controller_unreachable;
  record.cancelled |= cancels;
  send(cluster_bit(record.holder), {.kind = Kind::cancel, .job = id, .uid = uid, .flags = flags, .signal = signal},
       record);
  store(*job, record);
  return Errc::success;
}

Errc Protocol::forward_requeue(JobId id) {
  const JobPtr job = find(id);
  Record record = *job->fed;
  if (record.cancelled) return Errc::already_done;
  if (std::exchange(record.requeuing, true)) return Errc::success;
  send(cluster_bit(record.holder),
       {.kind = Kind::cancel, .job = id, .flags = kill_flag::fed_requeue, .signal = kKillSignal}, record);
  store(*job, record);
  return Errc::success;
}

void Protocol::forward_update(JobId id, const std::string& update, std::uint32_t uid) {
  const JobPtr job = find(id);
  Record record = *job->fed;
  ClusterSet to = cluster_bit(record.holder) & ~own_bit();
  for (const auto& [cluster, sibling] : federation_.siblings)
    if (sibling.has_room() && is_released(*job)) to |= record.active & record.viable & cluster_bit(cluster);
  revoke(id, record, record.active & ~to);
  send(to, {.kind = Kind::update, .job = id, .uid = uid, .viable = record.viable, .text = update}, record);
  record.updating |= to;
  record.last_revoke = record.last_message;  // `updating` does not count, so no lock until this one has arrived
  if (to && !record.due) record.due = now_ + kResponseTimeoutS;
  store(*job, record);
}

Errc Protocol::remove_copy(JobId id, ClusterId from) {
  const JobPtr job = find(id);
  if (!job || !is_ours(id)) return Errc::job_not_federated;
  if (!job->state.pending() || job->fed->holder != 0) return Errc::job_not_pending;
  Record record = *job->fed;
  record.declined |= cluster_bit(from);
  store(*job, record);
  return Errc::success;
}

Result<void> Protocol::release(JobId id) {
  const JobPtr job = find(id);
  const Sibling* holder = job && job->state.pending() ? federation_.sibling(job->fed->holder) : nullptr;
  if (!holder) return fail(Errc::einval, "no other cluster holds the lock of job {}", id.v);
  Record record = *job->fed;
  if (holder->reachable)
    return fail(Errc::einval, "cluster {} holds the lock of job {} and is reachable",
                federation_.member(record.holder)->name, id.v);
  if (is_ours(id)) revoke(id, record, cluster_bit(record.holder));
  record.holder = 0;
  store(*job, record);
  const bool requeues = job->requeue_allowed && job->request->batch;
  if (record.started)
    jobs_.finish(id, record.cancelled ? JobBase::cancelled : requeues ? JobBase::pending : JobBase::node_fail, 0);
  return {};
}

}  // namespace flurm::fed

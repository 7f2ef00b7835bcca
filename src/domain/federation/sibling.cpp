// federation/sibling.cpp — copies of other clusters' jobs: this cluster asks for their locks and reports their runs.
#include "federation/protocol.hpp"

namespace flurm::fed {
namespace {

/// A lock is returned if the scheduler has not used it by then.
constexpr std::int64_t kUseLockS = 2;
constexpr std::int64_t kDeniedS = 30;

}  // namespace

/// An origin that is down may have started the job just before. Slurm's siblings accept that risk; for a FLURM origin,
/// whose controllers fail over, we wait.
bool Protocol::origin_is_down(JobId id) const {
  const Sibling* origin = federation_.sibling(origin_of(id));
  return !origin || (!origin->runs_flurm() && !origin->reachable && federation_.member(origin_of(id))->host.empty());
}

/// The clusters that must all grant the lock, or nothing if they cannot be asked now.
std::optional<ClusterSet> Protocol::lock_keepers(const model::Job& job) const {
  const ClusterSet origin = cluster_bit(origin_of(job.id));
  if (federation_.routing.disabled & origin) return std::nullopt;
  const ClusterSet keepers = origin_is_down(job.id) ? job.fed->viable & federation_.others() & ~origin : origin;
  if (!keepers && job.fed->viable & origin) return std::nullopt;
  for (const auto& [id, sibling] : federation_.siblings)
    if (keepers & cluster_bit(id) && !sibling.reachable) return std::nullopt;
  return keepers;
}

/// The unlock is queued behind the request, so it is right whatever the response to that is.
void Protocol::give_up_lock(JobId id, Record& record) {
  if (record.started || !record.asked) return;
  send(record.asked, {.kind = Kind::unlock, .job = id});
  record.asked = record.awaited = 0;
  record.holder = 0;
  record.due = {};
}

bool Protocol::acquire_copy(const model::Job& job) {
  Record record = *job.fed;
  const auto keepers = lock_keepers(job);
  if (record.holder == federation_.self || keepers == ClusterSet{0}) return true;
  if (!keepers || record.asked) return false;
  send(*keepers, {.kind = Kind::lock, .job = job.id});
  record.asked = record.awaited = *keepers;
  record.lock_request = federation_.last_number;
  store(job, record);
  return false;
}

void Protocol::lock_answered(ClusterId by, const Message& request, bool granted) {
  const JobPtr job = find(request.job);
  if (!job || job->fed->lock_request != request.number || !(job->fed->awaited & cluster_bit(by))) return;
  Record record = *job->fed;
  record.awaited &= ~cluster_bit(by);
  if (!granted) {
    Sibling& keeper = federation_.siblings.at(by);
    // Slurm, which cannot detect a repeated request, may have granted the first one.
    if (keeper.runs_flurm() || request.number > keeper.resent_up_to) record.asked &= ~cluster_bit(by);
    // It also sends no revocation while disconnected, so a copy that is denied for long may be obsolete.
    if (!record.changed) record.changed = now_;
    if (!keeper.runs_flurm() && now_ - std::max(record.changed, keeper.connected) >= kDeniedS) {
      ++keeper.syncs_wanted;
      record.changed = now_;
    }
    give_up_lock(job->id, record);
    record.due = now_ + (by == origin_of(job->id) ? 1 : 1 + federation_.self % 7);  // so that siblings stop colliding
  } else if (!record.awaited) {
    record.holder = federation_.self;
    record.changed = {};
    record.due = now_ + kUseLockS;
  }
  store(*job, record);
}

void Protocol::settle_copy(const model::Job& job) {
  Record record = *job.fed;
  const ClusterSet origin = cluster_bit(origin_of(job.id));
  if (job.allocation && !record.started) {
    record.started = true;
    record.holder = federation_.self;
    record.active = own_bit();
    record.due = {};
    send(origin, {.kind = Kind::start, .job = job.id, .time = job.start_time});
    revoke(job.id, record, record.asked & ~origin);
  }
  if (record.started && !federation_.sibling(origin_of(job.id)))
    return jobs_.edit(job.id, [](model::Job& changed) { changed.fed.reset(); });
  const bool was_requeued = job.state.pending() && job.restart_count != record.run;
  const Message complete{.kind = Kind::complete,
                         .job = job.id,
                         .state = static_cast<std::uint32_t>(was_requeued ? model::JobBase::cancelled : job.state.base),
                         .code = job.exit_code,
                         .time = was_requeued ? now_ : job.start_time};
  if (was_requeued && (record.cancelled || record.end_reported)) {  // the origin will send another copy
    if (!record.end_reported) send(origin, complete);
    return jobs_.remove(job.id);
  }
  if (was_requeued && !std::exchange(record.requeuing, true))
    send(origin,
         {.kind = Kind::requeue, .job = job.id, .flags = job.priority == 0 ? model::job_flag::requeue_hold : 0});
  if (job.state.finished() && !std::exchange(record.end_reported, true)) {
    give_up_lock(job.id, record);
    record.due = {};
    if (job.cancelled_by != kNoVal32 && (!record.started || record.requeuing))
      send(origin | (origin_is_down(job.id) ? record.viable : 0),
           {.kind = Kind::cancel, .job = job.id, .uid = job.cancelled_by, .signal = kKillSignal});
    else if (!record.started)
      send(origin, {.kind = Kind::rejected, .job = job.id, .code = static_cast<std::uint32_t>(Errc::already_done)});
    if (record.started) send(origin, complete);
  }
  const auto keepers = lock_keepers(job);
  if (record.awaited && keepers && keepers != record.asked) give_up_lock(job.id, record);
  const bool holds = record.holder == federation_.self;
  record.blocked = record.started || is_inactive() || (!holds && (record.holder != 0 || record.due || !keepers));
  store(job, record);
}

void Protocol::receive_submit(ClusterId from, const Message& message, const Copy& copy) {
  auto code = static_cast<Errc>(message.code);
  if (const JobPtr old = jobs_.all().get(message.job.v); old && code == Errc::success) {
    const bool repeated = message.number == 0 && old->fed && old->fed->started && old->fed->run == message.run &&
                          *old->payload == *copy.payload;
    if (repeated) return;
    if (old->state.finished())
      jobs_.remove(old->id);
    else if (old->state.pending() && old->fed)
      drop_copy(*old);
    else
      code = Errc::eagain;
  }
  if (code == Errc::success) code = copy.queue({.viable = message.viable, .run = message.run, .issued = now_});
  if (code != Errc::success)
    send(cluster_bit(from), {.kind = Kind::rejected, .job = message.job, .code = static_cast<std::uint32_t>(code)});
}

void Protocol::drop_copy(const model::Job& job) {
  Record record = *job.fed;
  give_up_lock(job.id, record);
  if (job.state.pending()) return jobs_.remove(job.id);
  record.end_reported = true;
  store(job, record);
  jobs_.signal(job.id, kKillSignal, 0, 0);
}

bool Protocol::receive_copy(ClusterId from, const model::Job& job, const Message& message) {
  Record record = *job.fed;
  const bool from_origin = from == origin_of(job.id);
  switch (message.kind) {
    case Kind::lock:
      if (!origin_is_down(job.id) || !job.state.pending() || record.asked ||
          (record.holder != 0 && record.holder != from))
        return false;
      record.holder = from;
      record.changed = now_;
      break;
    case Kind::unlock:
      if (record.holder == from) record.holder = 0;
      break;
    case Kind::update:
      if (from_origin && message.viable) record.viable = message.viable;
      break;
    case Kind::complete:
      if (from_origin || record.holder == from) drop_copy(job);
      break;
    case Kind::cancel:
      if (from_origin && message.flags & kill_flag::fed_requeue && record.started) {
        record.cancelled = true;
        store(job, record);
        jobs_.interrupt(job.id);
      } else {
        jobs_.signal(job.id, message.signal, static_cast<std::uint16_t>(message.flags), message.uid);
      }
      return true;
    default:
      break;
  }
  store(job, record);
  return true;
}

void Protocol::reconcile_copy(ClusterId with, const model::Job& job, const JobSummary* theirs, const Message& sync) {
  const bool from_slurm = sync.number == 0;
  if (job.state.ended() || (from_slurm && job.fed->issued >= sync.time)) return;
  const auto state = model::JobState::from_number(theirs ? theirs->state : 0);
  if (with == origin_of(job.id)) {
    // A running job survives an origin that has lost its record.
    if (job.state.pending() ? !theirs || state.base != model::JobBase::pending : state.finished()) drop_copy(job);
  } else if (from_slurm && job.fed->holder == with && job.fed->changed < sync.time) {
    if (!state.pending()) return drop_copy(job);
    Record record = *job.fed;
    record.holder = 0;
    store(job, record);
  }
}

}  // namespace flurm::fed

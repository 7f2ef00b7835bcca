// federation/protocol.cpp — membership, delivery of messages, and dispatch to the roles in origin.cpp and sibling.cpp.
#include "federation/protocol.hpp"

#include <algorithm>

namespace flurm::fed {
namespace {

/// How long a new leader waits to hear which of its jobs the Slurm siblings started among themselves.
constexpr std::int64_t kSyncTimeoutS = 120;

}  // namespace

JobPtr Protocol::find(JobId id) const {
  JobPtr job = jobs_.all().get(id.v);
  return job && job->fed ? job : nullptr;
}

void Protocol::store(const model::Job& job, const Record& record) {
  if (*job.fed != record) jobs_.edit(job.id, [&](model::Job& changed) { changed.fed = record; });
}

void Protocol::for_each_job(const std::function<void(const model::Job&)>& visit) {
  jobs_.all().for_each([&](std::uint64_t, const JobPtr& before) {
    if (const JobPtr job = before->fed ? find(before->id) : nullptr) visit(*job);
    return true;
  });
}

void Protocol::settle_all() {
  for_each_job([&](const model::Job& job) { settle(job.id); });
}

/// Numbers follow the clock, so that they keep increasing after this cluster has lost or restored its state.
std::uint64_t Protocol::next_number() {
  return federation_.last_number = std::max(federation_.last_number + 1, static_cast<std::uint64_t>(now_.v) << 24);
}

void Protocol::send(ClusterSet to, Message message) {
  if (!(to & federation_.others())) return;
  message.number = next_number();
  const auto shared = std::make_shared<const Message>(std::move(message));
  for (auto& [id, sibling] : federation_.siblings) {
    if (!(to & cluster_bit(id))) continue;
    sibling.outbox.set(shared->number, shared);
    if (is_numbered(shared->kind)) sibling.last_sent = shared->number;
  }
}

void Protocol::send(ClusterSet to, Message message, Record& about) {
  if (!(to & federation_.others())) return;
  send(to, std::move(message));
  about.last_message = federation_.last_number;
  about.changed = now_;
}

void Protocol::set_members(std::string name, ClusterId self, std::vector<Member> members) {
  if (name != federation_.name || self != federation_.self) leave();
  for (const Member& old : std::vector(federation_.members)) {
    const auto kept = std::ranges::find(members, old.id, &Member::id);
    if (kept == members.end() || kept->name != old.name) remove_member(old.id);
  }
  federation_.name = std::move(name);
  federation_.self = self;
  federation_.members = std::move(members);
  ++federation_.revision;
  next_number();
  for (const Member& member : federation_.members)
    if (member.id != self) federation_.siblings.try_emplace(member.id, Sibling{.since = now_});
  settle_all();
}

/// Jobs that can run here become local. The others, and those whose lock is elsewhere, are left to the members.
void Protocol::leave() {
  for_each_job([&](const model::Job& job) {
    const bool can_run_here = job.fed->viable & ~job.fed->declined & own_bit() && job.fed->holder == 0;
    if (job.state.pending() && is_ours(job.id) && !can_run_here)
      jobs_.finish(job.id, model::JobBase::cancelled, 0);
    else if (job.state.pending() && !is_ours(job.id) && job.fed->viable != own_bit() &&
             job.fed->holder != federation_.self)
      return jobs_.remove(job.id);
    else
      fail_dependencies(job, federation_.others());
    jobs_.edit(job.id, [](model::Job& changed) {
      changed.fed.reset();
      if (changed.state.pending()) changed.state.flags &= ~model::job_flag::revoked;
      if (changed.state.ended()) changed.requeue_allowed = false;  // another cluster may have a record of it too
    });
    jobs_.test_dependencies(job.id);
  });
  federation_ = {.revision = federation_.revision, .last_number = federation_.last_number};
}

/// The counterpart of leave().
void Protocol::remove_member(ClusterId id) {
  const ClusterSet gone = cluster_bit(id);
  for_each_job([&](const model::Job& job) { fail_dependencies(job, gone); });
  federation_.siblings.erase(id);
  federation_.routing.disabled &= ~gone;
  for_each_job([&](const model::Job& job) {
    if (job.state.finished()) return;
    Record record = *job.fed;
    if (origin_of(job.id) == id && (record.holder == federation_.self || record.viable == own_bit()))
      return jobs_.edit(job.id, [](model::Job& changed) { changed.fed.reset(); });
    if (origin_of(job.id) == id && record.viable & gone) return drop_copy(job);
    const bool stays_there = record.holder == id || (record.viable == gone && record.active);
    if (record.asked & gone) give_up_lock(job.id, record);
    if (record.holder == id) record.holder = 0;
    for (ClusterSet* set : {&record.viable, &record.active, &record.declined, &record.updating, &record.watchers})
      *set &= ~gone;
    store(job, record);
    if (is_ours(job.id) &&
        (stays_there || (job.fed->viable & gone && record.holder == 0 && !(record.viable & ~record.declined))))
      jobs_.finish(job.id, model::JobBase::cancelled, 0);
    jobs_.test_dependencies(job.id);
  });
  PersistentMap(federation_.watches).for_each([&](std::uint64_t key, const auto& watch) {
    if (origin_of(watch->job) == id) federation_.watches.erase(key);
    return true;
  });
}

void Protocol::set_reachable(ClusterId id, bool reachable) {
  Sibling& sibling = federation_.siblings.at(id);
  if (std::exchange(sibling.reachable, reachable) == reachable) return;
  sibling.since = now_;
  if (!reachable) sibling.resent_up_to = federation_.last_number;
  settle_all();
}

void Protocol::connected(ClusterId id, std::string host, std::uint16_t port) {
  Sibling& sibling = federation_.siblings.at(id);
  sibling.host = std::move(host);
  sibling.port = port;
  sibling.connected = now_;
  ++sibling.syncs_owed;
  next_number();
}

void Protocol::leader_changed() {
  federation_.resumed = now_;
  for (auto& [id, sibling] : federation_.siblings) {
    sibling.resent_up_to = federation_.last_number;
    sibling.synced = false;
    if (sibling.reachable && !sibling.runs_flurm()) sibling.sync_deadline = now_ + kSyncTimeoutS;
  }
}

void Protocol::set_routing(Policy policy, ClusterSet disabled) {
  federation_.routing.policy = policy;
  federation_.routing.disabled = disabled & federation_.others();
  if (policy != Policy::least_loaded) federation_.routing.loads.clear();
  settle_all();
}

bool Protocol::receive(ClusterId from, const Message& message, const Copy& copy) {
  if (message.kind == Kind::sync) {
    receive_sync(from, message);
    return true;
  }
  Sibling& sibling = federation_.siblings.at(from);
  const JobPtr job = find(message.job);
  if (message.number != 0) {
    const bool duplicate = message.number <= sibling.received;
    if (duplicate) return message.kind != Kind::lock || (job && job->state.pending() && job->fed->holder == from);
    sibling.received = message.number;
  }
  if (origin_of(message.job) == from) {
    if (message.kind == Kind::submit) receive_submit(from, message, copy);
    if (message.kind == Kind::watch) receive_watch(message);
    if (message.kind == Kind::update)
      send(cluster_bit(from), {.kind = Kind::updated, .job = message.job, .code = message.code});
  }
  if (!job) return message.kind != Kind::lock;
  return is_ours(job->id) ? receive_own(from, *job, message) : receive_copy(from, *job, message);
}

void Protocol::receive_sync(ClusterId from, const Message& sync) {
  Sibling& sibling = federation_.siblings.at(from);
  sibling.synced = true;
  sibling.sync_deadline = {};
  if (sync.number != 0 && sync.number < sibling.received) return;
  // It has acknowledged more than it knows: either the list is old, or it has lost its state. Our next sync advances
  // its count, so that the list which follows can be trusted.
  if (sync.number > kUnorderedSync && sync.received < sibling.last_sent && sibling.outbox.empty())
    ++sibling.syncs_wanted;
  // An origin that has migrated from Slurm does not know the locks that were granted before.
  if (sync.number != 0 && !sibling.runs_flurm())
    for_each_job([&](const model::Job& job) {
      if (origin_of(job.id) == from) expire(job.id);
    });
  sibling.received = sync.number;
  if (sync.number == kUnorderedSync) return;
  for_each_job([&](const model::Job& job) {
    const auto found = std::ranges::lower_bound(sync.jobs, job.id, {}, &JobSummary::id);
    const JobSummary* theirs = found != sync.jobs.end() && found->id == job.id ? &*found : nullptr;
    if (is_ours(job.id))
      reconcile_own(from, job, theirs, sync);
    else
      reconcile_copy(from, job, theirs, sync);
  });
}

void Protocol::acknowledge(ClusterId by, std::uint64_t up_to, std::span<const std::uint64_t> granted) {
  Sibling& sibling = federation_.siblings.at(by);
  PersistentMap(sibling.outbox).for_each([&](std::uint64_t number, const auto& message) {
    if (number > up_to) return false;
    sibling.outbox.erase(number);
    if (message->kind == Kind::lock) lock_answered(by, *message, std::ranges::binary_search(granted, number));
    return true;
  });
  if (sibling.outbox.size() < kOutboxMax / 2 && std::exchange(sibling.overflowed, false)) settle_all();
}

void Protocol::settle(JobId id) {
  if (const JobPtr job = find(id)) is_ours(id) ? settle_own(*job) : settle_copy(*job);
}

bool Protocol::acquire(JobId id) {
  const JobPtr job = find(id);
  return !job || (is_ours(id) ? acquire_own(*job) : acquire_copy(*job));
}

void Protocol::expire(JobId id) {
  const JobPtr job = find(id);
  if (!job) return;
  if (is_ours(id)) return expire_own(*job);
  Record record = *job->fed;
  give_up_lock(id, record);
  record.due = {};
  store(*job, record);
}

}  // namespace flurm::fed

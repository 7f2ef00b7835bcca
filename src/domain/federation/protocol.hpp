// federation/protocol.hpp — the decisions of one cluster (docs/develop/internals/federation.md).
//
// It runs inside state::apply(). Messages only go to the outboxes, so they are committed before they are sent.
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "federation/federation.hpp"

namespace flurm::fed {

using JobPtr = std::shared_ptr<const model::Job>;

/// The cluster's jobs. After a change to a federated job, the implementation must call Protocol::settle() for it.
class Jobs {
 public:
  virtual PersistentMap<model::Job> all() const = 0;
  virtual void edit(JobId id, const std::function<void(model::Job&)>& change) = 0;
  /// Signals or cancels it, as scancel does.
  virtual void signal(JobId id, std::uint16_t signal, std::uint16_t flags, std::uint32_t uid) = 0;
  /// Terminates a running copy so that the origin can requeue it.
  virtual void interrupt(JobId id) = 0;
  /// Deletes a pending or finished copy, without notifying its user.
  virtual void remove(JobId id) = 0;
  /// Ends the origin's record of a job that ran elsewhere. JobBase::pending requeues it.
  virtual void finish(JobId id, model::JobBase end, std::uint32_t wait_status) = 0;
  virtual void reject(JobId id, std::string reason) = 0;
  virtual void test_dependencies(JobId id) = 0;
  virtual bool has_remote_singletons() const = 0;

 protected:
  ~Jobs() = default;
};

/// A copy that has passed this cluster's submission checks.
struct Copy {
  const model::JobPayload* payload = nullptr;
  std::function<Errc(const model::Federated&)> queue;
};

class Protocol {
 public:
  Protocol(Federation& federation, Jobs& jobs, TimeS now) : federation_(federation), jobs_(jobs), now_(now) {}

  /// `self` 0: this cluster has left.
  void set_members(std::string name, ClusterId self, std::vector<Member> members);
  void set_reachable(ClusterId id, bool reachable);
  void connected(ClusterId id, std::string host, std::uint16_t port);
  void leader_changed();
  /// Pending jobs are redistributed.
  void set_routing(Policy policy, ClusterSet disabled);

  /// Returns false for a lock that is not granted. `copy` is for Kind::submit with `code` 0.
  bool receive(ClusterId from, const Message& message, const Copy& copy = {});
  /// `granted`: the sorted numbers of the locks that the sibling granted.
  void acknowledge(ClusterId by, std::uint64_t up_to, std::span<const std::uint64_t> granted);

  /// Sends what follows from the job's present state.
  void settle(JobId id);
  /// Federated::due has come.
  void expire(JobId id);
  /// The scheduler has resources for the job. Returns whether it may start now; otherwise the lock may be requested.
  bool acquire(JobId id);
  /// Reports results for a job of Federation::watches.
  void resolve(JobId id, const std::vector<model::Dependency>& results);

  // Users' requests at the origin.
  /// For a job that another cluster has started.
  Errc forward_signal(JobId id, std::uint16_t signal, std::uint16_t flags, std::uint32_t uid);
  Errc forward_requeue(JobId id);
  void forward_update(JobId id, const std::string& update, std::uint32_t uid);
  /// scancel --sibling.
  Errc remove_copy(JobId id, ClusterId from);
  /// An operator declares that the unreachable holder is not running the job.
  Result<void> release(JobId id);

 private:
  using Record = model::Federated;

  ClusterSet own_bit() const { return cluster_bit(federation_.self); }
  bool is_ours(JobId id) const { return origin_of(id) == federation_.self; }
  bool is_inactive() const { return (federation_.member(federation_.self)->state & kBaseMask) == kInactive; }
  /// Null unless the job exists and is federated.
  JobPtr find(JobId id) const;
  void store(const model::Job& job, const Record& record);
  void for_each_job(const std::function<void(const model::Job&)>& visit);
  void settle_all();
  std::uint64_t next_number();
  /// Ignores clusters that are not siblings.
  void send(ClusterSet to, Message message);
  void send(ClusterSet to, Message message, Record& about);
  void receive_sync(ClusterId from, const Message& sync);
  void leave();
  void remove_member(ClusterId id);

  // origin.cpp
  void settle_own(const model::Job& job);
  ClusterSet destinations(const model::Job& job, Record& record);
  void distribute(const model::Job& job, Record& record);
  void revoke(JobId id, Record& record, ClusterSet from);
  bool may_lock(const model::Job& job, ClusterId cluster) const;
  bool acquire_own(const model::Job& job);
  bool receive_own(ClusterId from, const model::Job& job, const Message& message);
  void copy_rejected(ClusterId by, const model::Job& job, Errc code);
  void copy_started(ClusterId by, const model::Job& job, TimeS time);
  void copy_ended(ClusterId at, const model::Job& job, const JobSummary& end);
  void reconcile_own(ClusterId with, const model::Job& job, const JobSummary* theirs, const Message& sync);
  void expire_own(const model::Job& job);

  // sibling.cpp
  void settle_copy(const model::Job& job);
  std::optional<ClusterSet> lock_keepers(const model::Job& job) const;
  bool origin_is_down(JobId id) const;
  void give_up_lock(JobId id, Record& record);
  bool acquire_copy(const model::Job& job);
  void lock_answered(ClusterId by, const Message& request, bool granted);
  void receive_submit(ClusterId from, const Message& message, const Copy& copy);
  bool receive_copy(ClusterId from, const model::Job& job, const Message& message);
  void drop_copy(const model::Job& job);
  void reconcile_copy(ClusterId with, const model::Job& job, const JobSummary* theirs, const Message& sync);

  // dependencies.cpp
  void request_watches(const model::Job& job, Record& record);
  void receive_watch(Message watch);
  void receive_results(ClusterId from, const model::Job& job, const std::vector<model::Dependency>& results);
  void fail_dependencies(const model::Job& job, ClusterSet gone);

  Federation& federation_;
  Jobs& jobs_;
  TimeS now_;
};

inline constexpr std::uint16_t kKillSignal = 9;

}  // namespace flurm::fed

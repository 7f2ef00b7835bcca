// federation/federation.hpp — the replicated state of a cluster's membership.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/persistent_map.hpp"
#include "base/result.hpp"
#include "federation/message.hpp"
#include "federation/routing.hpp"

namespace flurm::fed {

/// CLUSTER_FED_STATE_* of slurmdb.h.
inline constexpr std::uint32_t kActive = 1, kInactive = 2, kBaseMask = 0xf, kDrain = 0x10, kRemove = 0x20;

/// Beyond this, a sibling gets no new copies, updates or signals. The other messages are bounded by the copies.
inline constexpr std::size_t kOutboxMax = 10'000;
/// Other clusters' jobs that depend on ours, and the dependencies of each.
inline constexpr std::size_t kWatchesMax = 1'000'000, kWatchedMax = 100'000;

/// A cluster as the accounting daemon describes it.
struct Member {
  ClusterId id = 0;
  std::string name, host;  ///< `host` is empty while no controller is registered
  std::uint16_t port = 0, version = 0;
  std::uint32_t state = kActive, flags = 0, select_plugin = 0;
  std::vector<std::string> features;

  bool accepts_jobs() const { return (state & kBaseMask) != kInactive && !(state & kDrain); }
  bool operator==(const Member&) const = default;
};

/// What this cluster has exchanged with another.
struct Sibling {
  PersistentMap<Message> outbox;  ///< unacknowledged, by number
  std::uint64_t received = 0;     ///< the number of its last message; 0 if it runs Slurm
  std::uint64_t last_update = 0;  ///< the number of its last applied update, which is committed before `received`
  std::uint64_t last_sent = 0;    ///< the last number that it will have received when the outbox is empty
  bool reachable = false;
  TimeS since;                     ///< when `reachable` changed
  bool synced = false;             ///< its list of jobs has arrived
  bool overflowed = false;         ///< copies were withheld because the outbox was full
  std::uint64_t resent_up_to = 0;  ///< these messages may arrive twice
  TimeS sync_deadline;             ///< until then, or its sync, it may have started our jobs without asking
  std::uint32_t syncs_owed = 0;    ///< counts its connections to us
  std::uint32_t syncs_wanted = 0;  ///< counts our reasons to reconnect, which it answers with a sync
  TimeS connected;                 ///< the last time
  std::string host;                ///< from which it last connected
  std::uint16_t port = 0;

  bool runs_flurm() const { return received != 0; }
  bool has_room() const { return reachable && outbox.size() < kOutboxMax; }
  bool acknowledged(std::uint64_t number) const;
};

struct RemovedCopy {
  JobId job;
  TimeS submit_time;
};

struct Federation {
  std::string name;
  ClusterId self = 0;           ///< 0: this cluster is in no federation
  std::vector<Member> members;  ///< including this cluster, by ID
  std::uint64_t revision = 0;   ///< counts changes of the above
  std::map<ClusterId, Sibling> siblings;
  std::uint64_t last_number = 0;
  TimeS resumed;                   ///< when the present leader began
  PersistentMap<Message> watches;  ///< other clusters' jobs that depend on ours, by job ID
  /// The submit times of copies that were removed in the second of their submission, by job ID.
  PersistentMap<RemovedCopy> removed;
  TimeS removed_pruned;
  Routing routing;

  const Member* member(ClusterId id) const;
  const Member* member(std::string_view cluster) const;
  const Sibling* sibling(ClusterId id) const;
  ClusterSet others() const;
  /// Comma-separated.
  std::string names(ClusterSet clusters) const;
  JobId job_id(std::uint32_t local) const { return JobId{self << model::kLocalJobIdBits | local}; }

  /// Accounting identifies a record by job ID and submit time, so each copy of a job needs another time.
  void note_removed(const model::Job& copy, TimeS now);
  TimeS submit_time_of_copy(JobId id, TimeS now) const;

  /// Slurm starts no job while it is connected to us and lacks our sync, so we hang up if we cannot connect back.
  bool keeps_connection(std::string_view cluster, TimeS now) const;

  /// Where a job with these --clusters and --cluster-constraint may run.
  /// Errors: invalid_cluster_feature, fed_no_valid_clusters.
  Result<ClusterSet> viable(std::string_view clusters, std::string_view features, bool local_only) const;

  /// The sync for a sibling. `jobs` must be of the same snapshot: a sibling drops the copies that it omits.
  Message sync_for(ClusterId id, const PersistentMap<model::Job>& jobs, TimeS now) const;
};

/// What a pending job adds to Load::demand.
inline std::uint32_t demand_of(const model::Job& job) {
  return job.request->min_cpus == kNoVal32 ? 1 : job.request->min_cpus;
}

void fields(codec::Archive& ar, Member& member);
void fields(codec::Archive& ar, Sibling& sibling);
void fields(codec::Archive& ar, RemovedCopy& copy);
void fields(codec::Archive& ar, Federation& federation);

}  // namespace flurm::fed

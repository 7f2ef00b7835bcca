// model/federated.hpp — a job's part in a federation (docs/develop/internals/federation.md).
#pragma once
#include <cstdint>

#include "base/shared_text.hpp"
#include "base/types.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

/// 1 to 63, assigned by the accounting daemon; 0 is no cluster.
using ClusterId = std::uint32_t;
/// Bit (ID - 1) stands for a cluster.
using ClusterSet = std::uint64_t;

inline constexpr ClusterId kClusterIdMax = 63;
inline constexpr unsigned kLocalJobIdBits = 26;

constexpr ClusterSet cluster_bit(ClusterId id) { return id == 0 || id > kClusterIdMax ? 0 : ClusterSet{1} << (id - 1); }
constexpr ClusterId origin_of(JobId job) { return job.v >> kLocalJobIdBits; }

struct Federated {
  // Set at submission.
  SharedText request;       ///< at the origin: what siblings are sent (translate/sibling_messages.hpp)
  SharedText clusters;      ///< --clusters
  bool local_only = false;  ///< such as an array, which cannot have copies

  ClusterSet viable = 0;   ///< where it may run
  ClusterSet active = 0;   ///< where it is queued or running; complete only at the origin
  ClusterId holder = 0;    ///< of the lock
  bool started = false;    ///< at the holder
  bool blocked = false;    ///< the local scheduler must not start it
  bool requeuing = false;  ///< this run is being terminated, and another will follow
  std::uint32_t run = 0;   ///< the restart count that this record describes
  TimeS issued;            ///< when this run was queued
  TimeS changed;           ///< the last message about it
  TimeS due;               ///< of its timer; 0: none

  // At the origin.
  ClusterId route = 0;             ///< the one cluster that the routing policy chose
  ClusterSet declined = 0;         ///< rejected their copy, or lost it to scancel --sibling
  ClusterSet deferred = 0;         ///< rejected their copy for now, and get another when the timer expires
  ClusterSet updating = 0;         ///< have not confirmed an update
  bool backs_off = false;          ///< could not take its own lock
  bool cancelled = false;          ///< the origin has told the holder to terminate it
  std::uint64_t last_message = 0;  ///< sequence number
  std::uint64_t last_revoke = 0;   ///< sequence number
  SharedText watched;              ///< the dependencies that `watchers` were asked to test
  ClusterSet watchers = 0;
  ClusterSet singleton_clear = 0;  ///< reported that they have no job of this user and name

  // At a sibling.
  ClusterSet asked = 0;            ///< for the lock: the origin, or the other siblings if it is down
  ClusterSet awaited = 0;          ///< those of them that have not responded
  std::uint64_t lock_request = 0;  ///< responses to earlier messages are stale
  bool end_reported = false;

  bool operator==(const Federated&) const = default;
};
void fields(codec::Archive& ar, Federated& federated);

}  // namespace flurm::model

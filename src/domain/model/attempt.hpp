// model/attempt.hpp — one run of a job and why it ended, and what a job remembers of its retries.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "model/job_state.hpp"
#include "model/node_share.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

/// In place of a signal in a wait status: the low bits of ESLURMD_IO_ERROR.
inline constexpr std::uint32_t kCannotOpenStreams = 53;
/// The wait status of `exit 1`.
inline constexpr std::uint32_t kExitedWithOne = 1 << 8;

/// The numbers are stored, so only append.
enum class Outcome : std::uint8_t {
  none,  ///< the run has not ended
  success,
  error,  ///< the job's own
  memory,
  time,
  stall,
  preempted,
  launch,
  node,
  cancelled,
  requeued,  ///< for another reason, such as scontrol requeue
  idle_gpus,
};

/// The word of the API.
std::string_view outcome_name(Outcome outcome);

/// Bits of JobRequest::retry_on.
namespace retry_on {
inline constexpr std::uint8_t node = 1, stall = 2, oom = 4, timeout = 8, error = 16, all = 31;
}

/// What followed a run. The numbers are stored, so only append.
enum class Sequel : std::uint8_t {
  none,  ///< nothing was decided
  retried,
  continued,
  not_retried,
  not_continued,
  superseded,  ///< it succeeded, but the job was requeued and did not run again
};

struct Attempt {
  std::uint64_t number = 0;  ///< grows in the order of recording
  JobId job, array_job;
  std::uint32_t task = kNoVal32;
  std::uint32_t restart_count = 0;
  std::uint32_t user_id = 0;
  std::string account, mcs_label;  ///< for PrivateData
  TimeS start, end;
  std::string nodes, failed_node;
  Outcome outcome = Outcome::none;
  std::uint32_t exit_code = 0;   ///< a wait status
  std::string evidence;          ///< of a stall, or of idle GPUs
  std::string decision;          ///< on a retry; empty if the job had no retries for this outcome
  JobId preempted_by;            ///< 0: it was not preempted, or the job is not known
  std::int64_t suspended_s = 0;  ///< between `start` and `end`
  std::string gpus{};            ///< the devices that it had; empty: none, or they are not known
  Sequel sequel = Sequel::none;  ///< which `decision` describes

  /// As sacct's Elapsed.
  std::int64_t run_s() const { return end - start - suspended_s; }
};

/// What an IdleGpus line has found in a run.
struct IdleGpus {
  TimeS since;   ///< 0: they are not known to be idle now
  TimeS end_at;  ///< of the run, if they stay idle; 0: never
  std::uint32_t count = 0;
  bool only_reports = false, requeues = false, has_ended_job = false;
  std::string evidence;
  std::uint64_t earlier_gpu_s = 0;  ///< of the periods that are over, the last of them at `counted_until`
  TimeS counted_until;
  bool operator==(const IdleGpus&) const = default;

  std::uint64_t gpu_seconds(TimeS now) const {
    return earlier_gpu_s + (since && now > since ? count * static_cast<std::uint64_t>(now - since) : 0);
  }
};

/// What a job keeps of its last run after a node has failed, while it waits for a replacement.
struct KeptNodes {
  static constexpr std::uint32_t kDefaultS = 300;
  TimeS until;  ///< 0: it keeps nothing
  std::vector<NodeShare> shares;
  bool are_whole = false;
  bool operator==(const KeptNodes&) const = default;
};

/// Only jobs that have stalled, left GPUs idle, got a signal, were preempted or were considered for a retry have this.
struct Recovery {
  std::uint16_t retries = 0;        ///< that it has used
  std::string avoided_nodes;        ///< that have failed it; before format 22, they are also in JobRequest::exc_nodes
  std::uint16_t continuations = 0;  ///< of --continue, that it has used
  KeptNodes kept{};

  // Of the present run.
  TimeS stalled_at;
  std::string evidence;
  /// The run has failed, and the job shows as requeued until its retry is decided. Without one it ends like this.
  bool is_undecided = false;
  JobBase base = JobBase::failed;
  JobReason reason = JobReason::none;
  IdleGpus idle_gpus;
  bool was_signaled = false;  ///< by a user, so that its failure says nothing about its nodes
  JobId preempted_by;         ///< 0: it is not being preempted, or the job is not known
  bool operator==(const Recovery&) const = default;
};

void fields(codec::Archive& ar, Attempt& attempt);
void fields(codec::Archive& ar, IdleGpus& idle);
void fields(codec::Archive& ar, KeptNodes& kept);
void fields(codec::Archive& ar, Recovery& recovery);

}  // namespace flurm::model

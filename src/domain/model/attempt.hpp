// model/attempt.hpp — one run of a job and why it ended, and what a job remembers of its retries.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "model/job_state.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

/// The first state format with attempts, retries and stall timeouts.
inline constexpr std::uint16_t kRecoversJobs = 20;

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
};

/// The word of the API.
std::string_view outcome_name(Outcome outcome);

/// Bits of JobRequest::retry_on.
namespace retry_on {
inline constexpr std::uint8_t node = 1, stall = 2, oom = 4, timeout = 8, error = 16, all = 31;
}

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
  std::uint32_t exit_code = 0;  ///< a wait status
  std::string evidence;         ///< of a stall
  std::string decision;         ///< on a retry; empty if the job had no retries for this outcome
};

/// Only jobs that have stalled or were considered for a retry have this.
struct Recovery {
  std::uint16_t retries = 0;  ///< that it has used
  std::string avoided_nodes;  ///< the part of JobRequest::exc_nodes that retries have added

  // Of the present run.
  TimeS stalled_at;
  std::string evidence;
  /// The run has failed, and the job shows as requeued until its retry is decided. Without one it ends like this.
  bool is_undecided = false;
  JobBase base = JobBase::failed;
  JobReason reason = JobReason::none;
  bool operator==(const Recovery&) const = default;
};

void fields(codec::Archive& ar, Attempt& attempt);
void fields(codec::Archive& ar, Recovery& recovery);

}  // namespace flurm::model

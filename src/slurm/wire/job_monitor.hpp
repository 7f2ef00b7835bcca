// wire/job_monitor.hpp — FLURM's own requests from a controller to flurmnd: what jobs use, and the end of their output.
// They are never sent to slurmd. A new layout needs a new number.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "base/user_path.hpp"
#include "wire/header.hpp"

namespace flurm::wire {

/// A response has the number of its request.
inline constexpr MsgType kJobUsage{0xf100}, kJobOutput{0xf101}, kJobProgress{0xf102}, kGpuIdleTimes{0xf103};
/// To a JobUsageRequest. The response is a return code: eagain if the job waits for a file system or a device.
inline constexpr MsgType kJobSleep{0xf104};
/// As kJobOutput and kJobProgress, to a UserFileRequest; since 0.5.0.
inline constexpr MsgType kUserOutput{0xf105}, kUserProgress{0xf106};
/// To a UserFileRequest, on any of the job's nodes; since 0.5.0.
inline constexpr MsgType kStepOutput{0xf107};

/// A variable of a batch launch: the line that flurmnd writes to the job's standard error before its script starts.
inline constexpr const char* kRestartLine = "FLURM_RESTART_LINE";

/// In the flags of a registration, where slurmctld ignores it: a SPANK plugin of the node has a job epilog.
inline constexpr std::uint16_t kRegistersSpankEpilog = 0x8000;

struct JobUsageRequest {
  std::uint32_t job_id = 0;  ///< 0: all jobs, without samples
};

/// Of one job on one node: means since the previous sample, and peaks of memory.
struct UsageSample {
  TimeS time;
  double cpus = 0;
  std::uint64_t memory_bytes = 0;
  bool has_gpus = false;  ///< their use was measured
  double gpus = 0;
  std::uint64_t gpu_memory_bytes = 0;
};

struct JobUsage {
  std::uint32_t job_id = 0;
  std::uint32_t busy_gpus = 0;  ///< that were used during the idle period; kInfinite32: unknown
  std::vector<UsageSample> samples;
};

struct JobUsageResponse {
  std::uint32_t interval_s = 0;     ///< 0: the node takes no samples
  std::uint32_t idle_period_s = 0;  ///< 0: it has not sampled for that long yet
  std::vector<JobUsage> jobs;       ///< without those that have had no step on the node
};

/// The pattern of a batch job's output file, and what it can refer to.
struct JobOutputRequest {
  std::uint32_t uid = 0, gid = 0, job_id = 0, array_job_id = 0, array_task_id = kNoVal32, restart_count = 0;
  std::uint64_t sluid = 0;
  UserPath pattern;
  std::string job_name;
  UserPath work_dir;
};

/// With the user as a job's credential has it, since a node's name service need not know users.
struct UserFileRequest {
  JobOutputRequest file;
  std::string user_name;
  std::vector<std::uint32_t> gids;  ///< empty: the node looks them up
};

struct JobOutputResponse {
  static constexpr std::uint64_t kTailBytes = 64 << 10;
  std::string path, error;
  std::uint64_t size = 0;
  std::string tail;
};

/// To a JobOutputRequest of the type kJobProgress.
struct JobProgressResponse {
  std::string path, error;   ///< also an error while the job's script is not running
  bool is_missing = false;   ///< the error is ENOENT
  std::uint64_t digest = 0;  ///< of the file's size and end
};

/// To a UserFileRequest of the type kStepOutput.
struct StepOutputResponse {
  std::uint64_t quiet_ms = 0;  ///< for so long, the node has found no output of the job's steps
  std::string error;           ///< why they may have had some nevertheless, or could not write it
};

/// To a JobUsageRequest of the type kGpuIdleTimes.
struct GpuIdleTimes {
  std::vector<std::uint32_t> idle_s;  ///< by device; 0: busy or not measured. Empty: the node measures none
};

void fields(codec::Archive& ar, GpuIdleTimes& m);
void fields(codec::Archive& ar, JobUsageRequest& m);
void fields(codec::Archive& ar, UsageSample& m);
void fields(codec::Archive& ar, JobUsage& m);
void fields(codec::Archive& ar, JobUsageResponse& m);
void fields(codec::Archive& ar, JobOutputRequest& m);
void fields(codec::Archive& ar, UserFileRequest& m);
void fields(codec::Archive& ar, JobOutputResponse& m);
void fields(codec::Archive& ar, JobProgressResponse& m);
void fields(codec::Archive& ar, StepOutputResponse& m);

}  // namespace flurm::wire

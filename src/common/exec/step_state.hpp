// exec/step_state.hpp — what a step reports: its supervisor's greeting, its news and its end.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/types.hpp"
#include "exec/step_key.hpp"
#include "exec/step_launch.hpp"
#include "exec/step_protocol.hpp"

namespace flurm::exec {

enum class StepStage : std::uint8_t { starting, running, ending, ended };

/// kInfinite64: not measured.
struct Gauge {
  std::uint64_t current = kInfinite64, peak = kInfinite64;
  bool operator==(const Gauge&) const = default;
};

struct StepUsage {
  std::uint64_t user_us = 0, system_us = 0;  ///< of ended and living processes
  std::uint64_t rss_max_bytes = 0, virtual_max_bytes = 0;
  std::uint64_t rss_total_bytes = 0;  ///< at the last sample
  // Of the node meanwhile; not kept for tasks.
  std::uint64_t energy_j = 0;  ///< kNoVal64: not known
  std::uint32_t power_w = 0, power_max_w = 0, power_mean_w = 0;
  // Kept for tasks alone.
  std::uint64_t virtual_total_bytes = 0;  ///< at the last sample
  std::uint64_t major_faults = 0, read_bytes = 0, written_bytes = 0;
  std::uint32_t cpu_frequency = 0;    ///< mean over the time it ran, in the units of exec::cpu_frequency()
  Gauge gpu_memory, gpu_utilization;  ///< bytes, and percent of one GPU
  bool operator==(const StepUsage&) const = default;
};

struct TaskState {
  std::uint32_t global_id = 0, pid = 0;
  bool exited = false, told = false;
  std::uint32_t wait_status = 0;
  std::string program;
  StepUsage usage;  ///< of one that has exited, without what it left running
};

/// How the step ended.
struct StepEnd {
  std::uint32_t wait_status = 0;  ///< as of wait(2); kSignalOutOfMemory; an Errc where the streams failed
  std::int32_t slurm_rc = 0;      ///< Errc of a failed launch, else 0
  bool aborted = false;           ///< by kSignalAbort: the controller wants no report
  TimeS ended_at;                 ///< by CLOCK_MONOTONIC, because the time of day may be set before the report
  StepUsage usage;
  bool left_processes = false;  ///< that SIGKILL does not end
  std::string node_fault;       ///< as in StepLaunch; the node is to be drained
};

struct StepState {
  std::uint16_t protocol = kStepProtocol;
  StepKey key;
  std::uint32_t uid = 0, gid = 0;
  std::uint32_t supervisor_pid = 0;
  std::uint64_t supervisor_start_ticks = 0;
  TimeS started_at;
  StepStage stage = StepStage::starting;
  bool suspended = false;
  StepUsage usage;
  std::vector<std::uint32_t> pids;  ///< only in the answer to a query
  std::optional<StepEnd> end;
  std::vector<TaskState> tasks;
  std::uint32_t node_rank = 0, node_count = 1;
  std::vector<StepClient> clients;  ///< without their keys
  bool launch_told = false;
  bool kill_wanted = false;              ///< a task asked for the end of the whole step
  bool kills_gently = false;             ///< with that: SIGTERM first, and SIGKILL after KillWait
  bool kill_is_success = false;          ///< with that: the program has aborted with status 0
  std::uint16_t x11_display = 0;         ///< of the extern step: for the job's tasks on this node; 0: none
  std::string xauthority;                ///< file with the key to it
  std::string node_above;                ///< as in StepLaunch
  std::uint32_t profile_interval_s = 0;  ///< between samples that the daemon takes of the tasks; 0: none
  std::uint64_t sluid = 0;               ///< the job's, from 25.11 on; else 0
  StepDevices devices;
  std::optional<StepProfile> profile;
  std::optional<CgroupPath> cgroup;
  std::uint32_t mpi_job_id = 0;  ///< the heterogeneous job to which its PMI messages are addressed; 0: its own job
  std::uint32_t het_job_id = 0;  ///< its tasks' SLURM_JOB_ID, as srun sent it (not verified); 0: its own job

  StepKey mpi_key() const { return {.job_id = mpi_job_id != 0 ? mpi_job_id : key.job_id, .step_id = key.step_id}; }
};

/// Answer to a request: an Errc, and for `query` the state.
struct StepReply {
  std::int32_t rc = 0;
  std::optional<StepState> state;
};

void fields(codec::Archive& ar, StepUsage& m);
void fields(codec::Archive& ar, TaskState& m);
void fields(codec::Archive& ar, StepEnd& m);
void fields(codec::Archive& ar, StepState& m);
void fields(codec::Archive& ar, StepReply& m);

/// Errors: as greeting_protocol().
Result<StepState> unpack_state(std::string_view body);

}  // namespace flurm::exec

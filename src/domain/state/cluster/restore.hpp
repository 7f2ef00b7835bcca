// state/cluster/restore.hpp — keeps a state that comes from a backup from repeating or overwriting what happened later.
#pragma once
#include <optional>
#include <string>
#include <vector>
#include "budget/ledger.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

struct RestoreOptions {
  std::uint32_t next_job_id = 0;  ///< 0: far beyond that of the backup
  bool holds = true;              ///< false: nothing happened after the backup
  std::uint16_t format = 0;       ///< the newest that may be used
};

/// Changes the state of a backup into the one that the controllers start with. Deterministic, because each controller
/// does it separately. Returns the number of job records that it held. Errors: einval, `next_job_id` is out of range.
Result<std::size_t> prepare_restore(ClusterState& state, const RestoreOptions& options);

/// The same for a running state that lacks what has happened since `time`.
void go_on_from(ClusterState& state, TimeS time);

/// The job was running in the backup, and no node has listed it since.
bool is_unconfirmed(const ClusterState& state, const model::Job& job);
/// It is unconfirmed, and accounting may still tell how it ended.
bool awaits_reconciliation(const ClusterState& state, const model::Job& job);
/// The node runs this step. Confirms its job if that ran there, and keeps the IDs of both from being issued again.
void note_running_step(ClusterState& state, const model::Node& node, JobId job, std::uint32_t slot);
/// Whether `id` lies ahead of the job ID counter, which wraps around: by how much.
std::optional<std::uint32_t> lead_over_counter(const ClusterState& state, JobId id);

/// The reason that squeue shows for the jobs that a restore holds.
inline constexpr std::string_view kMayHaveRun = "restored from backup, may have run";

/// The latest accounting record of a job of the backup.
struct RecordedRun {
  enum class Outcome : std::uint8_t {
    continues,    // the run that the backup has
    ended,        // for good
    interrupted,  // a later run, which cannot continue without its allocation
  };
  Outcome outcome = Outcome::continues;
  JobId job, array_job;
  std::uint32_t task = kNoVal32;
  model::JobBase base = model::JobBase::pending;
  std::uint32_t exit_code = 0, next_step = 0;
  TimeS start, end;
  std::vector<std::uint32_t> ended_steps;  ///< slots
};
void fields(codec::Archive& ar, RecordedRun& run);

struct RecordedUsage {
  std::uint32_t id = 0;
  acct::Usage usage;
};
void fields(codec::Archive& ar, RecordedUsage& recorded);

/// The content of ReconcileRestore. Applying it twice changes nothing more.
struct LaterHistory {
  std::vector<RecordedRun> runs;  ///< the run that has an array's own ID follows the array's other tasks
  JobId last_job;                 ///< the last ID that was issued; 0: unknown
  bool completes = false;         ///< this is the last part
  /// With the last part: what the runs that ended after the backup have used since then.
  std::vector<RecordedUsage> assoc_usage{}, qos_usage{};
  std::vector<budget::PastCosts> costs{};  ///< and what they have cost
};

}  // namespace flurm::state

// state/jobs/retries.hpp — the hooks by which the end of a run is recorded and may become a retry.
//
// A job whose run has failed goes straight to the state of a requeued job, so that clients, dependencies, mail and
// accounting see no end. Once its nodes have cleaned up, effect::CheckRetry has the leader check the next request, and
// the command RetryChecked starts the job over or ends it after all.
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::state {

inline model::Recovery& recovery_of(model::Job& job) { return job.recovery ? *job.recovery : job.recovery.emplace(); }

/// The job waits for the decision on its retry.
inline bool is_undecided(const model::Job& job) {
  return job.recovery && job.recovery->is_undecided && !job.state.ended();
}

/// The job has stalled, and is in the time between its signal and its end.
inline bool is_ending_for_stall(const model::Job& job) {
  return job.recovery && job.recovery->stalled_at && !job.request->recovery_only_reports;
}

/// When such a job ends.
inline TimeS stall_deadline(const model::Job& job) {
  return job.recovery->stalled_at + std::int64_t{job.request->warn_signal != 0 ? job.request->warn_time : 0};
}

/// For a job that has just got the state in which its run ends. Sets Job::outcome, and makes the job undecided if it
/// may be retried. `state` still has the running job.
void note_end_of_run(const ClusterState& state, model::Job& job, Effect::End end);

/// The node has died, or rebooted, before it has cleaned up after its completing jobs. Their errors may be its failure:
/// a wide job often notices that before the controller does.
void note_late_node_failure(ClusterState& state, model::NodeId node);

/// The job's owner has asked to requeue it while it runs. After the signal for a stall, or with --continue that for its
/// time limit, this is the run's end for that cause, and the function returns true.
bool end_for_own_requeue(ClusterState& state, JobId id);

/// For state format 22, in which the nodes that a retry avoids are no longer in its ExcNodeList.
void lift_exclusions_of_retries(ClusterState& state);

/// A user has sent the job a signal. If it is one that asks for an end, an error of this run gets no retry.
/// After any, a failure is no evidence against a node.
void note_signal(ClusterState& state, JobId id, std::uint16_t signal, std::uint32_t uid);
/// Somebody has done what can make the run fail, so a failure is no evidence against its nodes.
void note_interference(ClusterState& state, JobId id);

/// Its nodes have cleaned up. Records the run, unless it has to wait for RetryChecked. Returns whether the caller is
/// to finish it.
bool conclude_run(ClusterState& state, JobId id);

}  // namespace flurm::state

// state/jobs/mail.hpp — which events of a job its user hears of (sbatch --mail-type).
//
// A job array is one job here unless its user asked for ARRAY_TASKS: one mail when its first task begins, one when the
// last one has ended, which tells of all. Source: slurm 22.05 src/slurmctld/job_mgr.c job_completion_logger().
#pragma once
#include "state/cluster_state.hpp"

namespace flurm::state {

/// The job is part of an array whose tasks share their mails.
inline bool shares_mails(const model::Job& job) {
  return job.array && !(job.request->mail_type & model::mail_bit::array_tasks);
}

/// The job has got its nodes.
void mail_begin(ClusterState& state, const model::Job& job);
/// The job has ended, in the state that it is in now.
void mail_end(ClusterState& state, const model::Job& job);
/// The job's run was ended so that it starts over.
void mail_requeue(ClusterState& state, const model::Job& job);
/// The job's dependencies have just become impossible to fulfil.
void mail_invalid_dependency(ClusterState& state, const model::Job& job);
/// The job is over, and its burst buffer has just gone.
void mail_stage_out(ClusterState& state, const model::Job& job);

/// The mails (mail_bit) about its time limit that a running job is owed at `now`.
std::uint16_t time_mails_due(const ClusterState& state, const model::Job& job, TimeS now);
/// Sends those. As in Slurm they leave the job's --mail-type, so each comes once.
void mail_time_limit(ClusterState& state, JobId id);

}  // namespace flurm::state

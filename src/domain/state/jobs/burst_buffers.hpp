// state/jobs/burst_buffers.hpp — the way of a job's burst buffer (docs/configure/site-scripts.md).
//
//   pending ─StageIn─► setup ► data_in ► test_data_in ► real_size ► staged_in ─the job starts─► paths ► pre_run ►
//   running
//      ▲                                                                                                            │
//      └─it is requeued── complete ◄ job_teardown ◄ test_data_out ◄ data_out ◄ post_run ◄─its nodes have cleaned up─┘
//
// A step that is named as a function of burst_buffer.lua is the wish to call it, as an Effect is: it stands until
// BufferStepEnded, so a new leader calls again what was cut short, and nothing before it. A job that ends before it
// has run, or in a hurry, goes to job_teardown from wherever it is.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::state {

/// What jobs hold of each pool.
std::map<std::string, std::uint64_t> buffer_use(const ClusterState& state);
/// The jobs that can get their buffers now, for StageIn. One that waits for room keeps later ones out of its pool.
std::vector<JobId> buffers_to_stage(const ClusterState& state, TimeS now);
/// It is over, and its files are still on their way: clients show STAGE_OUT.
inline bool shows_stage_out(const model::Job& job) {
  return job.buffer && job.state.ended() && job.buffer->stages_out();
}

// Internal to the room.

/// What follows for the buffer from its job's state, and for the job's reason from the buffer. put_job() calls it.
void follow_job(const ClusterState& state, model::Job& job);
/// scancel --hurry.
void hurry_buffer(ClusterState& state, JobId id);

}  // namespace flurm::state

// state/accounting/totals.hpp — what has become of all jobs so far. It is part of the state, so every controller has
// the same numbers, and neither a restart nor a new leader sets them back.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/histogram.hpp"
#include "model/job.hpp"

namespace flurm::state {

struct ClusterState;

struct PartitionTimes {
  std::string partition;
  Histogram waited_s;  ///< from the moment when a job could start until it did
  Histogram ran_s;
};
void fields(codec::Archive& ar, PartitionTimes& times);

/// Each task of an array counts as a job. One that is requeued starts again, and may end again.
struct Totals {
  std::uint64_t submitted = 0, started = 0;
  std::array<std::uint64_t, static_cast<std::size_t>(model::JobBase::oom) + 1> ended{};  ///< by JobBase
  std::vector<std::shared_ptr<const PartitionTimes>> times;
  std::vector<std::uint64_t> runs;         ///< that have ended, by model::Outcome; grows as needed
  std::vector<std::uint64_t> node_events;  ///< by model::NodeHealth::Event::Kind; grows as needed
  std::uint64_t retries = 0;
  TimeS last_backup;  ///< when the newest backup was written
};

/// For put_job(). `before` is null for a new record.
void count_in_totals(ClusterState& state, const model::Job* before, const model::Job& now);
/// Adds one to Totals::runs or Totals::node_events.
void count_one(std::vector<std::uint64_t>& counts, std::size_t index);

/// So many nodes report that a step of the job has ended on them.
void note_job_use(ClusterState& state, JobId id, std::uint32_t slot, const model::StepUsage& usage,
                  std::uint32_t nodes);

}  // namespace flurm::state

// recovery/stall.hpp — decides from samples of a job's files whether the job has stalled.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/job.hpp"

namespace flurm::recovery {

/// The patterns of the script's output files. They and the output of the steps show progress, unless the job has a
/// --stall-file that exists.
std::vector<std::string> output_files(const model::JobRequest& request);

/// It has a stall timeout, its script runs, and nobody has suspended or stopped it.
bool should_progress(const model::Job& job);

/// For one run. Only two equal samples that are the timeout apart, with no failed one between them, prove a stall.
class StallDetector {
 public:
  explicit StallDetector(std::uint32_t timeout_s) : timeout_ms_(std::uint64_t{timeout_s} * 1000) {}

  /// A digest of the files, which were read between the two times.
  struct Sample {
    std::uint64_t digest = 0, begin_ms = 0, end_ms = 0;
  };
  /// Returns the seconds without a change, if they are a stall.
  std::optional<std::uint64_t> add(const Sample& sample);
  bool is_unchanged(std::uint64_t digest) const { return first_ && first_->digest == digest; }
  /// A step wrote output at that time or before it.
  void note_output(std::uint64_t at_ms);
  /// The files could not be read, or the job was not supposed to run.
  void interrupt() { first_.reset(); }
  /// When the sample after one at `now_ms` is due.
  std::uint64_t next_ms(std::uint64_t now_ms) const;

 private:
  std::uint64_t timeout_ms_;
  std::optional<Sample> first_;  // of those that equal the last
};

}  // namespace flurm::recovery

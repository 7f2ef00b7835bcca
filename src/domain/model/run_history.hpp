// model/run_history.hpp — a user's most recent run times, from which those of further jobs are predicted.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>
#include "model/job.hpp"

namespace flurm::model {

struct RunHistory {
  static constexpr std::size_t kLength = 16;
  struct Run {
    std::uint32_t time_limit = 0;  ///< as in Job
    std::uint32_t seconds = 0;
  };

  /// The user ID of the record that has only the coverage of all users together.
  static constexpr std::uint32_t kAllUsers = kNoVal32;

  std::uint32_t user_id = 0;
  std::vector<Run> runs;  ///< newest first
  /// CPU seconds that runs have used, and how many of them lay within the time that was predicted at their starts.
  /// Both halve every week. Short runs weigh next to nothing here, so they cannot hide long ones.
  std::uint64_t used_cpu_s = 0, predicted_cpu_s = 0;
  std::uint32_t week = 0;  ///< since 1970, of the last run

  void add_coverage(std::uint64_t cpus, std::uint32_t seconds, std::uint32_t predicted_s, TimeS now);
  double coverage() const { return static_cast<double>(predicted_cpu_s + 1) / static_cast<double>(used_cpu_s + 1); }

  void add(Run run);
  /// The mean of the last two runs with the same limit. Without one, the job is expected to use the same fraction of
  /// its limit as the last two did.
  std::optional<std::int64_t> predict_s(std::uint32_t time_limit) const;
};

void fields(codec::Archive& ar, RunHistory::Run& run);
void fields(codec::Archive& ar, RunHistory& history);

}  // namespace flurm::model

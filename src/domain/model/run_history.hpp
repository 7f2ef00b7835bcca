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

  std::uint32_t user_id = 0;
  std::vector<Run> runs;  ///< newest first

  void add(Run run);
  /// The mean of the last two runs with the same limit. Without one, the job is expected to use the same fraction of
  /// its limit as the last two did.
  std::optional<std::int64_t> predict_s(std::uint32_t time_limit) const;
};

void fields(codec::Archive& ar, RunHistory::Run& run);
void fields(codec::Archive& ar, RunHistory& history);

}  // namespace flurm::model

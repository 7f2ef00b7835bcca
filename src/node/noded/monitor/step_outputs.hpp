// noded/monitor/step_outputs.hpp — when a job's steps last wrote output on this node. Times are io::monotonic_ms().
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "exec/step_output.hpp"

namespace flurm::noded {

/// Output in a file counts from the moment at which it is found. So does output that may have been there but cannot be
/// looked for any more, because a job that works must never be ended.
class StepOutputs {
 public:
  using Paths = std::set<std::string, std::less<>>;
  using Sizes = std::map<std::string, std::uint64_t, std::less<>>;
  /// Most jobs are never sampled, and can run any number of steps.
  static constexpr std::size_t kEndedFilesMax = 1024, kEndedBytesMax = 128 << 10;

  /// 0 if they have written none.
  std::uint64_t last_ms() const { return last_ms_; }
  /// Of the steps that have ended since the last sample.
  const Paths& ended_files() const { return ended_files_; }

  void note_running(const exec::StepOutput& output, std::uint64_t now_ms);
  /// `output`: none if the step daemon has not reported it.
  void note_end(const std::optional<exec::StepOutput>& output, std::uint64_t now_ms);

  /// `size`: none if the file cannot be read. Returns whether that counts as output.
  bool note_ended_file(const std::string& path, std::optional<std::uint64_t> size, std::uint64_t now_ms);
  /// Of all files of the running steps. Returns whether one has changed.
  bool note_sizes(Sizes sizes, std::uint64_t now_ms);

 private:
  bool forget_ended_file(const std::string& path);

  std::uint64_t last_ms_ = 0;
  Sizes sizes_;
  Paths ended_files_;
  std::size_t ended_bytes_ = 0;  ///< of these paths
};

}  // namespace flurm::noded

// replicated_log/log_copy.hpp — keeps a copy of a member's log in the shared directory, as a leader keeps a follower.
//
// The copy is a complete data directory. Its marker is written when it has first caught up.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/health.hpp"
#include "raft/core.hpp"
#include "replicated_log/identity.hpp"
#include "replicated_log/raft_log.hpp"
#include "replicated_log/storage.hpp"

namespace flurm::replog {

/// Loop thread only. The files are written on a thread of its own, which may hang and outlive it.
class LogCopy {
 public:
  /// `options` outlives it. on_progress: call look() and requirement() again.
  LogCopy(io::Loop& loop, const RaftOptions& options, std::function<void()> on_progress);

  /// Starts the next write, if one is due and none is in progress.
  void look(const raft::Core& core, const Identity& identity);
  /// For raft::Core::require_copy(). A single controller does not wait for a copy that has failed or hangs. One of two
  /// that continues alone does, because the other may take over from that copy.
  std::optional<raft::Place> requirement(const raft::Core& core) const;

 private:
  struct Files;
  using Job = std::move_only_function<Result<void>(Files&)>;

  Job next_job(const raft::Core& core, const Identity& identity);
  Job next_write(const raft::Core& core);
  void finish(const Result<void>& result);
  bool is_required(const raft::Core& core) const;

  const RaftOptions& options_;
  std::function<void()> on_progress_;
  std::shared_ptr<Files> files_;  // belongs to the thread while is_busy_
  JobThread thread_;
  raft::Place confirmed_;  // the last entry that the copy is known to have
  raft::Index goal_ = 0;   // the log's last entry when the job in progress began
  bool is_busy_ = false, has_lapsed_ = false;
  std::uint64_t busy_since_ms_ = 0, retry_at_ms_ = 0;
  std::string last_error_;
  health::Condition problem_;
};

}  // namespace flurm::replog

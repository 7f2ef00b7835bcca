// replicated_log/takeover.hpp — lets one of two members go on from the other's copy when that one is lost.
//
// Each writes a heartbeat with its term into the shared directory. One that can neither lead nor follow, and sees the
// other's heartbeat stand still, announces a much higher term and then reads the other's copy. The other reads the
// announcement after each write to its copy, and before it commits. So every committed entry is in what the first one
// reads, however slow either is: the timeouts only keep two running members from taking turns.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "raft/core.hpp"
#include "replicated_log/identity.hpp"
#include "replicated_log/raft_log.hpp"
#include "replicated_log/storage.hpp"
#include "wal/whole.hpp"

namespace flurm::replog {

struct Heartbeat {
  raft::Term term = 0;
  std::string text;  ///< differs each time
};
/// Fails if the other member has announced a term that supersedes `term`. Blocks. Errors: not_leader, io.
Result<void> check_not_superseded(const SharedOptions& shared, const Identity& identity, raft::Term term);

/// It is the only voter among several members.
bool continues_alone(const raft::Core& core, raft::MemberId self);

/// It has a leader other than itself, and reaches it.
bool follows_other(const raft::Core& core, const RaftOptions& options);

/// Rewrites the closed log in `local`: the more recent of itself and `others`, with `self` as the only voter from
/// `term` on. Errors: einval (the two are no pair), corrupt, io.
Result<void> take_over_log(wal::Folder& local, raft::MemberId self, wal::WholeLog others, raft::Term term);

/// Loop thread only.
class Takeover {
 public:
  /// Told the other's log and the announced term. After a takeover, the member must call keep_term().
  using OnReady = std::function<void(wal::WholeLog others, raft::Term term)>;
  /// `options` outlives it.
  Takeover(io::Loop& loop, const RaftOptions& options, OnReady on_ready);

  /// leads: it is the leader, and has committed an entry of its term.
  void look(const raft::Core& core, const Identity& identity, bool leads);
  /// The log on disk has this term, even before it is open again.
  void keep_term(raft::Term term) { term_ = term; }
  /// The other may have taken over, so this one must not answer from its state.
  bool may_be_superseded(const raft::Core& core) const;

 private:
  void beat(const Identity& identity);
  void announce_and_read(const Identity& identity);

  const RaftOptions& options_;
  OnReady on_ready_;
  JobThread thread_;
  raft::Term term_ = 0;  // in the own heartbeat
  Heartbeat other_;
  bool is_busy_ = false, is_stuck_ = false;
  std::uint64_t beat_at_ms_ = 0, checked_at_ms_ = 0;
  std::uint64_t unchanged_since_ms_ = 0;  // of other_, while is_stuck_
  std::string last_error_;
};

}  // namespace flurm::replog

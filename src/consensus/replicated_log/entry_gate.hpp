// replicated_log/entry_gate.hpp — stops before an entry that crashes the state machine, until the log says to skip it.
//
// Raft keeps running meanwhile. The decision is a later entry, the skip marker, so every member skips the same entry.
#pragma once
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "raft/types.hpp"
#include "replicated_log/envelope.hpp"

namespace flurm::replog {

std::string skip_marker(std::uint64_t index);
/// The index that `entry` skips, if it is a marker.
std::optional<std::uint64_t> marker_target(std::string_view entry);
/// The same for all markers among sealed entries.
std::set<std::uint64_t> marker_targets(const std::vector<raft::Entry>& entries);

/// Holds committed entries that cannot be applied yet.
class EntryGate {
 public:
  struct Entry {
    Link link;
    std::optional<std::string> bytes;  ///< none: a skipped entry, or a marker
  };

  void halt_before(std::uint64_t index) { suspects_.insert(index); }
  /// Whether the next committed entry can be applied without push() and pop().
  bool is_open_for(std::uint64_t index, std::string_view entry) const;
  /// Errors: corrupt, for a marker whose target this member has already applied.
  Result<void> push(Link link, std::string_view entry);
  /// The next entry to apply, if there is one.
  std::optional<Entry> pop();
  /// The entry that holds up the others, once pop() has returned nothing; 0: none.
  std::uint64_t halted_at() const { return held_.empty() ? 0 : held_.front().link.index; }
  /// For a snapshot that replaces the held entries.
  void discard_held() { held_.clear(); }

 private:
  std::set<std::uint64_t> suspects_;
  std::deque<Entry> held_;
};

}  // namespace flurm::replog

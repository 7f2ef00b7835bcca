// wal/contents.hpp — what the log holds at the moment: the vote, where each entry stands, and the newest ones
// themselves.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"
#include "wal/files.hpp"
#include "wal/format.hpp"

namespace flurm::wal {

inline std::string_view bytes_of(const raft::Entry& entry) {
  return entry.bytes ? std::string_view(*entry.bytes) : std::string_view();
}

/// Where the record of an entry begins.
struct Place {
  raft::Term term = 0;
  std::uint32_t segment = 0, sector = 0;
  std::uint32_t length = 0;  ///< of the entry's bytes
  std::uint16_t offset = 0;  ///< in the sector's content
  raft::EntryKind kind{};
};

class Contents {
 public:
  /// memory_bytes: the newest entries are kept up to this sum of their bytes.
  explicit Contents(std::size_t memory_bytes = 0) : memory_bytes_(memory_bytes) {}

  const raft::Vote& vote() const { return vote_; }
  raft::Index first() const { return before_ + 1; }
  raft::Index last() const { return before_ + places_.size(); }
  raft::Term last_term() const { return places_.empty() ? term_before_ : places_.back().term; }
  std::optional<raft::Term> term(raft::Index index) const;
  bool has(raft::Index index, raft::Term its_term) const { return term(index) == its_term; }

  void set_vote(const raft::Vote& vote) { vote_ = vote; }
  /// What a cut record says: format.hpp.
  void cut(raft::Index after, raft::Term its_term);
  /// The one after last().
  void add(const raft::Entry& entry, const Place& place);

  /// True when the segment and older ones hold no entry after `index`.
  bool may_go(std::uint32_t segment, raft::Index index) const;
  /// The segment is gone, and with it the entries in it.
  void drop(std::uint32_t segment);

  /// Takes a record of a log that is read from the start. Errors: corrupt (it does not follow what came before).
  Result<void> replay(const RecordHead& head, std::string_view bytes, const Place& place);

  /// See Log::read().
  Result<std::vector<raft::Entry>> read(Folder& folder, raft::Index from, raft::Index to, std::size_t max_bytes) const;

 private:
  void trim();

  std::size_t memory_bytes_;
  raft::Vote vote_;
  raft::Index before_ = 0;  ///< the entry before the first that is here
  raft::Term term_before_ = 0;
  std::deque<Place> places_;
  std::deque<raft::Entry> newest_;  ///< up to last()
  std::size_t newest_bytes_ = 0;
};

}  // namespace flurm::wal

// raft/entries.hpp — the part of the log that is kept in memory: what may have to be sent, cut off or applied.
#pragma once
#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "raft/types.hpp"

namespace flurm::raft {

/// A place in a log. Two logs with the same entry in a place are the same up to there.
struct Place {
  Index index = 0;
  Term term = 0;
  bool operator==(const Place&) const = default;
};

/// Entries without gaps, whose terms never fall. Nothing here takes longer when there are more of them.
class Entries {
 public:
  void reset(Place dropped);
  /// The last entry that is not kept any more; its place is still known.
  const Place& dropped() const { return dropped_; }
  Index last() const { return dropped_.index + list_.size(); }
  Term last_term() const { return list_.empty() ? dropped_.term : list_.back().term; }
  /// Of an entry that is kept, or the last that is not. Nothing for others.
  std::optional<Term> term_at(Index index) const;
  /// Must be kept.
  const Entry& at(Index index) const { return list_[index - dropped_.index - 1]; }

  /// Must follow the last one.
  void append(Entry entry);
  void cut(Index from);
  void drop_to(Index index);

  /// The last place up to `index` whose term is at most `term`: there another log, of which this is said, may agree.
  /// Where that lies before what is kept, an index before dropped().
  Index last_agreeable(Index index, Term term) const;
  /// From `from` on, as many as the bounds allow, and at least one if there is one.
  std::vector<Entry> copy(Index from, std::size_t entries_max, std::size_t bytes_max) const;
  /// Of all that is kept.
  std::size_t bytes() const { return bytes_; }

 private:
  Place dropped_;
  std::deque<Entry> list_;
  std::deque<Place> terms_;  // the first entry of each term that is kept
  std::size_t bytes_ = 0;
};

/// What an entry takes in a message or in memory, about.
inline std::size_t size_of(const Entry& entry) { return sizeof(Entry) + (entry.bytes ? entry.bytes->size() : 0); }

}  // namespace flurm::raft

// raft/entries.cpp — see entries.hpp.
#include "raft/entries.hpp"

#include <algorithm>
#include <utility>

#include "base/result.hpp"

namespace flurm::raft {

void Entries::reset(Place dropped) {
  dropped_ = dropped;
  list_.clear();
  terms_.clear();
  bytes_ = 0;
}

std::optional<Term> Entries::term_at(Index index) const {
  if (index == dropped_.index) return dropped_.term;
  if (index < dropped_.index || index > last()) return {};
  return at(index).term;
}

void Entries::append(Entry entry) {
  FLURM_CHECK(entry.index == last() + 1 && entry.term >= last_term(), "entry {} of term {} after {} of term {}",
              entry.index, entry.term, last(), last_term());
  if (terms_.empty() || terms_.back().term != entry.term) terms_.push_back({entry.index, entry.term});
  bytes_ += size_of(entry);
  list_.push_back(std::move(entry));
}

void Entries::cut(Index from) {
  FLURM_CHECK(from > dropped_.index, "{} is dropped already", from);
  while (last() >= from) {
    bytes_ -= size_of(list_.back());
    list_.pop_back();
  }
  while (!terms_.empty() && terms_.back().index >= from) terms_.pop_back();
}

void Entries::drop_to(Index index) {
  while (dropped_.index < index && !list_.empty()) {
    dropped_ = {list_.front().index, list_.front().term};
    bytes_ -= size_of(list_.front());
    list_.pop_front();
  }
  while (!terms_.empty() && (terms_.size() == 1 ? last() : terms_[1].index - 1) <= dropped_.index) terms_.pop_front();
  if (!terms_.empty()) terms_.front().index = std::max(terms_.front().index, dropped_.index + 1);
}

Index Entries::last_agreeable(Index index, Term term) const {
  index = std::min(index, last());
  if (index < dropped_.index) return index;
  const auto newer = std::ranges::upper_bound(terms_, term, {}, &Place::term);
  if (newer != terms_.begin()) return newer == terms_.end() ? index : std::min(index, newer->index - 1);
  if (dropped_.term <= term || dropped_.index == 0) return std::min(index, dropped_.index);
  return dropped_.index - 1;
}

std::vector<Entry> Entries::copy(Index from, std::size_t entries_max, std::size_t bytes_max) const {
  std::vector<Entry> out;
  if (from > last()) return out;
  out.reserve(std::min<std::size_t>(entries_max, last() - from + 1));
  std::size_t bytes = 0;
  for (Index i = from; i <= last() && out.size() < entries_max; ++i) {
    bytes += size_of(at(i));
    if (bytes > bytes_max && !out.empty()) break;
    out.push_back(at(i));
  }
  return out;
}

}  // namespace flurm::raft

// wal/testing/samples.hpp — batches for tests, and what a log holds in a form that tests can compare.
#pragma once
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "raft/types.hpp"
#include "wal/contents.hpp"
#include "wal/log.hpp"

namespace flurm::wal::testing {

/// `count` entries from `from` on, each of `size` bytes that tell index and term.
inline Batch entries(raft::Index from, std::size_t count, raft::Term term = 1, std::size_t size = 20) {
  Batch batch;
  for (raft::Index index = from; index < from + count; ++index) {
    std::string bytes = fmt::format("{} in {} ", index, term);
    bytes.resize(std::max(size, bytes.size()), '.');
    batch.entries.push_back(
        {index, term, raft::EntryKind::data, std::make_shared<const std::string>(std::move(bytes))});
  }
  return batch;
}

/// "1 2 3/2" means: entries 1 and 2 of term 1, 3 of term 2. An error says so.
template <class Source>
std::string listing(Source& log) {
  std::string text;
  if (log.last() < log.first()) return text;
  auto read = log.read(log.first(), log.last(), ~std::size_t{0});
  if (!read) return read.error().text;
  for (const raft::Entry& entry : *read) {
    if (!bytes_of(entry).starts_with(fmt::format("{} in {} ", entry.index, entry.term))) text += "changed:";
    text += fmt::format("{}{}", text.empty() ? "" : " ", entry.index);
    if (entry.term != 1) text += fmt::format("/{}", entry.term);
  }
  return text;
}

/// Writes a snapshot of entry `index` in pieces and stores it.
inline Result<void> store(Log& log, raft::Index index, raft::Term term, const std::string& state = "state") {
  FLURM_TRY(auto writer, log.begin_snapshot({.index = index, .term = term}));
  FLURM_TRY_VOID(writer->add(state.substr(0, state.size() / 2)));
  FLURM_TRY_VOID(writer->add(state.substr(state.size() / 2)));
  return log.store_snapshot(std::move(writer));
}

/// The newest snapshot's bytes, or what is wrong with it.
inline std::string state(Log& log) {
  auto snapshot = log.open_snapshot();
  if (!snapshot) return snapshot.error().text;
  auto bytes = (*snapshot)->read(0, ~std::size_t{0});
  return bytes ? *bytes : bytes.error().text;
}

/// Does everything that can wait.
inline Result<void> tend_all(Log& log) {
  for (;;) {
    FLURM_TRY(const bool more, log.tend());
    if (!more) return {};
  }
}

}  // namespace flurm::wal::testing

// raft_driver/disk.cpp — see disk.hpp.
#include "raft_driver/disk.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <utility>

#include "wal/format.hpp"

namespace flurm::member {
namespace {

constexpr std::size_t kSavedAtOnce = 1 << 20;
constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();

/// Adds what `next` stores, as if both were stored one after the other. last: where the log on disk ends.
void join(wal::Batch& batch, Write next, raft::Index last) {
  if (next.vote) batch.vote = next.vote;
  raft::Index from = next.cut_from;
  if (from == 0 && !next.entries.empty()) from = next.entries.front().index;
  if (from != 0) {
    std::erase_if(batch.entries, [&](const raft::Entry& entry) { return entry.index >= from; });
    if (batch.entries.empty() && from <= batch.cut_after.value_or(last)) batch.cut_after = from - 1;
  }
  std::ranges::move(next.entries, std::back_inserter(batch.entries));
}

}  // namespace

Result<Opened> Disk::open(const std::vector<raft::Member>& founders) { return open_log(0, founders); }

Result<Opened> Disk::open_log(raft::Index applied, const std::vector<raft::Member>& founders) {
  log_.reset();  // it holds the folder's lock
  FLURM_TRY(std::unique_ptr<wal::Log> log, wal::Log::open(folder_, options_));
  if (log->opening().is_new && !founders.empty()) {
    raft::Stored founding = raft::founding(founders);
    FLURM_TRY_VOID(log->write({.vote = founding.vote, .entries = std::move(founding.entries)}));
  }
  Opened out;
  out.stored.vote = log->vote();
  if (log->last() >= log->first()) {
    FLURM_TRY(out.stored.entries, log->read(log->first(), log->last(), kAll));
  }
  if (log->snapshot()) {
    FLURM_TRY(const auto snapshot, log->open_snapshot());
    out.stored.snapshot = snapshot->id();
    out.stored.snapshot_bytes = snapshot->size();
    if (snapshot->id().index > applied) {
      FLURM_TRY(out.state, snapshot->read(0, kAll));
    }
  }
  log_ = std::move(log);
  return out;
}

void Disk::fail(Error error, std::vector<Answer>& answers) {
  incoming_.reset();
  saving_.reset();
  readers_.clear();
  log_.reset();
  answers.emplace_back(Failed{std::move(error)});
}

void Disk::run(std::vector<Work> work, std::vector<Answer>& answers) {
  for (auto at = work.begin(); at != work.end(); ++at) {
    if (const auto* reopen = std::get_if<Reopen>(&*at)) {
      if (auto opened = open_log(reopen->applied, {})) {
        answers.emplace_back(std::move(*opened));
      } else {
        fail(std::move(opened.error()), answers);
      }
      continue;
    }
    if (!log_) continue;
    if (std::holds_alternative<Write>(*at)) {
      wal::Batch batch;
      std::uint64_t number = 0;
      for (;; ++at) {
        auto& write = std::get<Write>(*at);
        number = write.number;
        join(batch, std::move(write), log_->last());
        if (at + 1 == work.end() || !std::holds_alternative<Write>(at[1])) break;
      }
      if (auto stored = store(std::move(batch))) {
        answers.emplace_back(Written{number});
      } else {
        fail(std::move(stored.error()), answers);
      }
    } else if (auto* piece = std::get_if<raft::SnapshotWrite>(&*at)) {
      take(std::move(*piece), answers);
    } else if (auto* wanted = std::get_if<raft::SnapshotRead>(&*at)) {
      // Without an answer it is asked for again, and then perhaps a newer one.
      if (auto got = read(*wanted)) {
        answers.emplace_back(PieceRead{std::move(wanted->message)});
      } else if (got.error().code == Errc::corrupt) {
        fail(std::move(got.error()), answers);
      }
    } else if (auto* save = std::get_if<Save>(&*at)) {
      saving_ = Saving{.save = std::move(*save)};
    }
  }
}

Result<void> Disk::store(wal::Batch batch) {
  std::vector<raft::Entry> entries = std::exchange(batch.entries, {});
  auto next = entries.begin();
  do {
    std::size_t bytes = 0;
    while (next != entries.end()) {
      const std::size_t size = wal::bytes_of(*next).size() + sizeof(wal::RecordHead);
      if (bytes != 0 && bytes + size > wal::kBatchBytesMax) break;
      bytes += size;
      batch.entries.push_back(std::move(*next++));
    }
    FLURM_TRY_VOID(log_->write(batch));
    batch = {};
  } while (next != entries.end());
  return {};
}

Result<void> Disk::write(const raft::SnapshotWrite& piece) {
  if (piece.offset == 0) {
    incoming_ = Incoming{.transfer = piece.transfer};
    FLURM_TRY(incoming_->writer, log_->begin_snapshot(piece.snapshot));
  }
  FLURM_TRY_VOID(incoming_->writer->add(*piece.bytes));
  incoming_->state += *piece.bytes;
  if (piece.end() < piece.size) return {};
  return log_->store_snapshot(std::move(incoming_->writer));
}

void Disk::take(raft::SnapshotWrite piece, std::vector<Answer>& answers) {
  const bool is_known = incoming_ && incoming_->transfer == piece.transfer;
  if (piece.offset != 0 && (!is_known || !incoming_->writer)) return;
  if (auto written = write(piece); !written) {
    if (!log_->broken().empty()) return fail(std::move(written.error()), answers);
    incoming_->writer.reset();
    incoming_->state = {};
    answers.emplace_back(PieceRefused{std::move(piece), std::move(written.error())});
    return;
  }
  if (piece.end() < piece.size) {
    answers.emplace_back(PieceWritten{std::move(piece)});
    return;
  }
  answers.emplace_back(PieceWritten{std::move(piece), std::move(incoming_->state)});
  incoming_.reset();
  forget_readers();
}

Result<void> Disk::read(raft::SnapshotRead& wanted) {
  auto& piece = std::get<raft::SnapshotPiece>(wanted.message.body);
  const raft::Index index = piece.snapshot.index;
  if (!readers_.contains(index)) {
    if (log_->snapshot() != piece.snapshot) return flurm::fail(Errc::outdated);
    FLURM_TRY(auto reader, log_->open_snapshot());
    readers_[index].reader = std::move(reader);
  }
  Reading& reading = readers_.at(index);
  reading.is_used = true;
  FLURM_TRY(std::string bytes, reading.reader->read(piece.offset, wanted.length));
  if (bytes.size() != wanted.length) return flurm::fail(Errc::corrupt);
  piece.bytes = std::make_shared<const std::string>(std::move(bytes));
  return {};
}

/// Keeps those that somebody still reads: their files are removed, and take room until they are closed.
void Disk::forget_readers() {
  std::erase_if(readers_, [](const auto& each) { return !each.second.is_used; });
  for (auto& [index, reading] : readers_) reading.is_used = false;
}

Result<bool> Disk::go_on_saving() {
  const std::string_view state = saving_->save.state;
  if (!saving_->writer) {
    FLURM_TRY(saving_->writer, log_->begin_snapshot(saving_->save.id));
  }
  const std::string_view next = state.substr(saving_->written, kSavedAtOnce);
  FLURM_TRY_VOID(saving_->writer->add(next));
  saving_->written += next.size();
  if (saving_->written < state.size()) return false;
  FLURM_TRY_VOID(log_->store_snapshot(std::move(saving_->writer)));
  return true;
}

bool Disk::tend(std::vector<Answer>& answers) {
  if (!log_) return false;
  if (!saving_) return log_->tend().value_or(false);
  const auto done = go_on_saving();
  if (!done) {
    if (!log_->broken().empty()) {
      fail(done.error(), answers);
      return false;
    }
    saving_.reset();
    answers.emplace_back(NotSaved{done.error()});
  } else if (*done) {
    answers.emplace_back(Saved{std::move(saving_->save.id), saving_->save.state.size()});
    saving_.reset();
    forget_readers();
  }
  return true;
}

}  // namespace flurm::member

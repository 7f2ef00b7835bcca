// wal/random_test.cpp — short random histories on a simulated disk that loses power, fails, fills up and rots at any
// moment.
//
// Whatever the log confirmed must be there after it was opened again, exactly; the one call that was under way has
// happened in full or not at all; and a bit that has changed is named, never taken for good.
//
// FLURM_SEEDS says how many histories, FLURM_SEED which is the first.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/seeds.hpp"
#include "wal/history.hpp"
#include "wal/log.hpp"
#include "wal/testing/simulated_disk.hpp"

namespace flurm::wal {
namespace {

using testing::SimulatedDisk;

/// What a log should hold.
struct Model {
  raft::Vote vote;
  raft::Index last = 0;
  std::map<raft::Index, raft::Entry> entries;  ///< all that may still be read
  std::optional<raft::SnapshotId> snapshot;
  std::string state;  ///< the snapshot's bytes

  raft::Term term(raft::Index index) const {
    if (const auto found = entries.find(index); found != entries.end()) return found->second.term;
    return snapshot && snapshot->index == index ? snapshot->term : 0;
  }
  void write(const Batch& batch) {
    vote = batch.vote.value_or(vote);
    if (batch.cut_after) last = *batch.cut_after;
    if (!batch.entries.empty()) last = batch.entries.front().index - 1;
    entries.erase(entries.upper_bound(last), entries.end());
    for (const raft::Entry& entry : batch.entries) entries[last = entry.index] = entry;
  }
  void store(const raft::SnapshotId& id, const std::string& bytes) {
    if (const auto found = entries.find(id.index); found == entries.end() || found->second.term != id.term) {
      entries.clear();
      last = id.index;
    }
    snapshot = id;
    state = bytes;
  }
};

/// The difference in words; empty when there is none.
template <class Source>
std::string difference(const Model& model, const Source& log) {
  if (log.vote() != model.vote)
    return fmt::format("vote {} in {}, not {} in {}", log.vote().voted_for, log.vote().term, model.vote.voted_for,
                       model.vote.term);
  if (log.last() != model.last) return fmt::format("last is {}, not {}", log.last(), model.last);
  if (log.first() > (model.snapshot ? model.snapshot->index : 0) + 1) return fmt::format("first is {}", log.first());
  for (raft::Index index = log.first(); index <= log.last();) {
    auto read = const_cast<Source&>(log).read(index, log.last(), 1000);
    if (!read) return read.error().text;
    if (read->empty()) return "nothing was read";
    for (const raft::Entry& entry : *read) {
      const auto wanted = model.entries.find(index);
      if (wanted == model.entries.end()) return fmt::format("entry {} should be gone", index);
      if (entry.index != index || entry.term != wanted->second.term || entry.kind != wanted->second.kind ||
          bytes_of(entry) != bytes_of(wanted->second))
        return fmt::format("entry {} is another", index);
      ++index;
    }
  }
  return {};
}

std::string difference(const Model& model, SnapshotReader* snapshot) {
  if (!snapshot) return model.snapshot ? "the snapshot is missing" : "";
  if (!model.snapshot || snapshot->id() != *model.snapshot)
    return fmt::format("the snapshot is that of entry {}", snapshot->id().index);
  std::string bytes;
  while (bytes.size() < snapshot->size()) {
    auto piece = snapshot->read(bytes.size(), 50'000);
    if (!piece) return piece.error().text;
    if (piece->empty()) return "the snapshot ends early";
    bytes += *piece;
  }
  return bytes == model.state ? "" : "the snapshot's bytes are others";
}

std::string difference_in_all(const Model& model, Log& log) {
  if (std::string text = difference<Log>(model, log); !text.empty()) return text;
  if (log.snapshot() != model.snapshot) return "another snapshot";
  if (!log.snapshot()) return {};
  auto snapshot = log.open_snapshot();
  return snapshot ? difference(model, snapshot->get()) : snapshot.error().text;
}

class RandomHistory {
 public:
  explicit RandomHistory(std::uint64_t seed) : random_(seed), disk_(seed) {
    options_.self = 1;
    options_.segment_bytes = 16 << 10;
    options_.memory_bytes = below(3) * 2000;
    options_.trailing = below(20);
  }

  /// What went wrong; empty: nothing.
  std::string run() {
    for (std::uint64_t rounds = 1 + below(5); rounds > 0; --rounds) {
      if (below(8) == 0) disk_.set_capacity(disk_.used() + below(60'000));
      if (std::string wrong = open(); !wrong.empty()) return wrong;
      if (!log_) continue;  // a full disk without a log
      if (below(4) > 0) disk_.plan(below(3) > 0 ? SimulatedDisk::Fault::crash : SimulatedDisk::Fault::error, below(40));
      for (std::uint64_t steps = below(30); steps > 0; --steps) {
        if (std::string wrong = step(); !wrong.empty()) return wrong;
        if (!log_->broken().empty() || disk_.is_down()) break;
      }
      close();
    }
    disk_.set_capacity(~std::uint64_t{0});
    if (std::string wrong = open(); !wrong.empty()) return wrong;
    if (below(2) == 0) {
      disk_.plan(SimulatedDisk::Fault::crash, below(3));
      if (std::string wrong = write(); !wrong.empty()) return wrong;
    }
    close();
    return rot();
  }

 private:
  std::uint64_t below(std::uint64_t end) { return random_() % end; }

  void close() {
    log_.reset();
    if (below(2) == 0)
      disk_.restart();
    else
      disk_.power_cut();
  }

  std::string open() {
    for (int tries = 0;; ++tries) {
      const bool is_disturbed = tries == 0 && below(4) == 0;
      if (is_disturbed)
        disk_.plan(below(2) == 0 ? SimulatedDisk::Fault::crash : SimulatedDisk::Fault::error, below(12));
      auto opened = Log::open(disk_, options_);
      const bool was_disturbed = is_disturbed && !disk_.is_planned();
      disk_.forget_plan();
      was_ever_disturbed_ |= was_disturbed;
      if (!opened) {
        if (opened.error().code != Errc::io) return "refused: " + opened.error().text;
        const bool has_log = disk_.bytes(segment_name(1)).size() >= options_.segment_bytes || model_.vote.term > 0;
        if (!was_disturbed && has_log) return "cannot open: " + opened.error().text;
        close();
        if (tries > 0) return {};
        continue;
      }
      log_ = std::move(*opened);
      // What an opening that failed could not wipe may turn up again, and be cut again.
      if (!maybe_ && !was_ever_disturbed_ && log_->opening().cut) return "cut something that was confirmed";
      std::string wrong = difference_in_all(model_, *log_);
      if (!wrong.empty()) {
        if (!maybe_) return wrong;
        if (const std::string other = difference_in_all(*maybe_, *log_); !other.empty())
          return wrong.insert(0, "neither before: ").append("; nor after: ").append(other);
        model_ = *maybe_;
      }
      maybe_.reset();
      return {};
    }
  }

  std::string step() {
    switch (below(10)) {
      case 0:
        return snapshot();
      case 1:
      case 2: {
        const auto tended = log_->tend();  // a failure is of no importance, unless something is lost
        return tended || tended.error().code == Errc::io ? "" : tended.error().text;
      }
      case 3:
        return compare();
      default:
        return write();
    }
  }

  std::string compare() {
    if (std::string wrong = difference_in_all(model_, *log_); !wrong.empty()) return wrong;
    const auto history = History::open(disk_);
    if (!history) return "history: " + history.error().text;
    if (std::string wrong = difference(model_, **history); !wrong.empty()) return "history: " + wrong;
    return difference(model_, (*history)->snapshot());
  }

  std::string some_bytes() {
    std::string bytes(below(20) == 0 ? below(20'000) : below(700), below(3) == 0 ? '\0' : 'x');
    for (std::uint64_t n = below(5); n > 0 && !bytes.empty(); --n)
      bytes[below(bytes.size())] = static_cast<char>(random_());
    return bytes;
  }

  std::string write() {
    Batch batch;
    const raft::Index stored = model_.snapshot ? model_.snapshot->index : 0;
    if (below(3) == 0) batch.vote = {model_.vote.term + 1, below(4)};
    raft::Index after = model_.last;
    if (below(5) == 0) after = stored + below(model_.last - stored + 1);
    if (below(10) == 0) batch.cut_after = after;
    raft::Term term = std::max(model_.term(after), model_.vote.term);
    for (std::uint64_t n = below(4); n > 0; --n) {
      term += below(8) == 0 ? 1 : 0;
      const auto kind = below(6) == 0 ? raft::EntryKind::none : raft::EntryKind::data;
      batch.entries.push_back({++after, term, kind, nullptr});
      if (kind == raft::EntryKind::data) batch.entries.back().bytes = std::make_shared<const std::string>(some_bytes());
    }
    Model next = model_;
    next.write(batch);
    return settle(log_->write(batch), std::move(next));
  }

  std::string snapshot() {
    const raft::Index stored = model_.snapshot ? model_.snapshot->index : 0;
    raft::SnapshotId id{.members = {.since = 1, .list = {{1, "one:1", true}, {2, std::string(below(50), 'a'), false}}}};
    if (below(3) > 0 && model_.last > stored) {
      id.index = stored + 1 + below(model_.last - stored);
      id.term = model_.term(id.index);
    } else {  // from a leader, whose log is further, or another one
      id.index = stored + 1 + below(model_.last - stored + 10);
      id.term = std::max(model_.term(model_.last), model_.vote.term) + 1;
    }
    std::string state(below(4) == 0 ? below(200'000) : below(2000), 's');
    if (!state.empty()) state[below(state.size())] = 't';
    auto begun = log_->begin_snapshot(id);
    if (!begun) return begun.error().code == Errc::io ? "" : begun.error().text;
    for (std::size_t at = 0; at < state.size();) {
      const std::size_t now = std::min<std::size_t>(1 + below(100'000), state.size() - at);
      if (const auto added = (*begun)->add(std::string_view(state).substr(at, now)); !added)
        return added.error().code == Errc::io ? "" : added.error().text;
      at += now;
      if (below(4) > 0) continue;
      if (std::string wrong = write(); !wrong.empty() || !log_->broken().empty()) return wrong;
      if (model_.term(id.index) != id.term && id.index <= model_.last) return {};  // was cut off meanwhile: given up
    }
    Model next = model_;
    next.store(id, state);
    return settle(log_->store_snapshot(std::move(*begun)), std::move(next));
  }

  std::string settle(const Result<void>& done, Model next) {
    if (done) {
      model_ = std::move(next);
      return {};
    }
    if (done.error().code != Errc::io) return done.error().text;
    if (!log_->broken().empty()) maybe_ = std::move(next);
    return {};
  }

  /// One bit changes somewhere. Whether the last write was whole or not: the file is named.
  std::string rot() {
    std::vector<std::string> names;
    std::string newest;
    const std::vector<std::string> all = disk_.list().value();
    for (const std::string& name : all) {
      if (segment_number(name)) names.push_back(name);
      if (snapshot_index(name)) newest = name;
    }
    if (!newest.empty()) names.push_back(newest);
    const std::string name = names[below(names.size())];
    disk_.flip(name, below(disk_.bytes(name).size() * 8));
    const auto opened = Log::open(disk_, options_);
    std::string told = opened ? "" : opened.error().text;
    if (opened && name == newest) told = difference(model_, (*opened)->open_snapshot()->get());
    return told.find(name) != std::string::npos ? "" : "a changed bit in " + name + " was not found, but: " + told;
  }

  std::mt19937_64 random_;
  SimulatedDisk disk_;
  Options options_;
  std::unique_ptr<Log> log_;
  Model model_;
  bool was_ever_disturbed_ = false;
  std::optional<Model> maybe_;  ///< if the last call, which failed, has happened all the same
};

TEST(RandomTest, ConfirmedIsKeptAndDamageIsNamed) {
  const std::uint64_t first = number_in("FLURM_SEED", 1), count = count_of_seeds(3000);
  for (std::uint64_t seed = first; seed < first + count; ++seed)
    if (const std::string wrong = RandomHistory(seed).run(); !wrong.empty())
      FAIL() << "FLURM_SEED=" << seed << " FLURM_SEEDS=1: " << wrong;
}

}  // namespace
}  // namespace flurm::wal

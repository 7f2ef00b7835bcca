// raft/testing/world.hpp — members of a log in a world of lists: disks that are slow or fail, a network that keeps
// every message until somebody delivers it. It looks at everything the members do and throws Broken when a promise is.
#pragma once
#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "raft/core.hpp"

namespace flurm::raft::testing {

struct Broken : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline std::uint64_t mix(std::uint64_t a, std::uint64_t b) {
  std::uint64_t x = a * 0x9e3779b97f4a7c15 + b + 1;
  x = (x ^ (x >> 31)) * 0xbf58476d1ce4e5b9;
  return x ^ (x >> 29);
}

/// The state machine: how many entries, and a sum that no other entries give.
struct Machine {
  Index index = 0;
  std::uint64_t sum = 0;

  void apply(const Entry& entry) {
    if (entry.index != index + 1) throw Broken(fmt::format("entry {} applied after {}", entry.index, index));
    index = entry.index;
    const std::string_view bytes = entry.bytes ? std::string_view(*entry.bytes) : std::string_view();
    sum = mix(mix(sum, std::hash<std::string_view>()(bytes)), static_cast<std::uint64_t>(entry.kind));
  }
  /// Long enough for several pieces.
  std::string save() const { return fmt::format("{:020} {:020}{:60}", index, sum, ""); }
  void restore(const std::string& saved) {
    *this = {std::stoull(saved.substr(0, 20)), std::stoull(saved.substr(21, 20))};
  }
};

struct Node {
  struct Job {  // of the disk
    std::uint64_t write = 0;
    std::optional<Vote> vote{};
    Index cut_from = 0;
    std::vector<Entry> entries{};
    std::optional<SnapshotWrite> piece{};
  };

  Options options;
  Stored disk;
  std::string disk_snapshot;
  std::deque<Job> jobs;
  std::string incoming;
  std::uint64_t refused = 0;  // this transfer of a snapshot: what still comes of it is dropped
  std::optional<Core> core;
  Machine machine;

  Index disk_last() const { return disk.entries.empty() ? disk.snapshot.index : disk.entries.back().index; }

  /// What the job does to the disk.
  void carry_out(const Job& job) {
    if (job.vote) disk.vote = *job.vote;
    if (job.cut_from != 0) std::erase_if(disk.entries, [&](const Entry& e) { return e.index >= job.cut_from; });
    for (const Entry& entry : job.entries) {
      if (entry.index != disk_last() + 1)
        throw Broken(fmt::format("entry {} stored after {}", entry.index, disk_last()));
      disk.entries.push_back(entry);
    }
    if (!job.piece || job.piece->transfer == refused) return;
    const SnapshotWrite& piece = *job.piece;
    if (piece.offset == 0) incoming.clear();
    if (piece.offset != incoming.size()) throw Broken("a piece of a snapshot is missing");
    incoming += *piece.bytes;
    if (piece.end() < piece.size) return;
    disk.snapshot = piece.snapshot;
    disk.snapshot_bytes = piece.size;
    disk.entries.clear();
    disk_snapshot = std::exchange(incoming, {});
  }
};

/// What happened, for a test that wants to know that it has tested something.
struct Seen {
  std::uint64_t leaders = 0, committed = 0, cuts = 0, undone_members = 0, settled_members = 0, snapshots = 0, reads = 0;
};

class World {
 public:
  Seen seen;
  std::map<MemberId, Node> nodes;
  std::deque<Message> network;
  std::function<void(const std::string&)> tell;  // of what happens; may be empty
  bool tells_messages = false;

  /// founders: they vote from the first entry on. Others wait for a leader.
  void add(const Options& options, const std::vector<Member>& founders) {
    Node& node = nodes[options.self];
    node.options = options;
    if (find_member(founders, options.self)) node.disk = founding(founders);
    start(options.self);
  }

  template <class... Args>
  void say(fmt::format_string<Args...> format, Args&&... args) {
    if (tell) tell(fmt::format(format, std::forward<Args>(args)...));
  }

  bool is_up(MemberId id) const { return nodes.at(id).core.has_value(); }
  Core& core(MemberId id) { return *nodes.at(id).core; }

  void start(MemberId id) {
    Node& node = nodes.at(id);
    node.options.seed = mix(node.options.seed, id);
    auto opened = Core::open(node.options, node.disk);
    if (!opened) throw Broken(fmt::format("member {} does not start: {}", id, opened.error().text));
    node.core.emplace(std::move(*opened));
    node.machine = {};
    node.refused = 0;
    if (node.disk.snapshot.index != 0) node.machine.restore(node.disk_snapshot);
    look(id);
  }
  /// Of what the disk had to do, the first `done` jobs are done.
  void crash(MemberId id, std::size_t done) {
    Node& node = nodes.at(id);
    node.core.reset();
    lose_jobs(node, done);
    node.incoming.clear();
  }
  void fail_disk(MemberId id, std::size_t done) {
    lose_jobs(nodes.at(id), done);
    core(id).disk_failed();
    look(id);
  }
  void reopen(MemberId id) {
    Node& node = nodes.at(id);
    if (auto opened = core(id).reopen(node.disk); !opened) throw Broken(opened.error().text);
    // A snapshot that was stored, but not reported, may be ahead of the machine.
    if (node.disk.snapshot.index > node.machine.index) node.machine.restore(node.disk_snapshot);
    look(id);
  }

  /// The disk does its next job, or says that it cannot store this piece of a snapshot.
  void store(MemberId id, bool has_room = true) {
    Node& node = nodes.at(id);
    const Node::Job job = std::move(node.jobs.front());
    node.jobs.pop_front();
    const bool is_refused = job.piece && job.piece->transfer == node.refused;
    if (job.piece && !has_room && !is_refused) {
      node.refused = job.piece->transfer;
      core(id).snapshot_failed(*job.piece);
    } else {
      node.carry_out(job);
      if (job.write != 0) core(id).stored(job.write);
      if (job.piece && !is_refused) {
        if (job.piece->end() == job.piece->size) {
          node.machine.restore(node.disk_snapshot);
          ++seen.snapshots;
        }
        core(id).snapshot_stored(*job.piece);
      }
    }
    look(id);
  }

  void take_snapshot(MemberId id, std::size_t keep) {
    Node& node = nodes.at(id);
    const auto snapshot = core(id).snapshot_at(node.machine.index);
    if (!snapshot || std::ranges::any_of(node.jobs, [](const Node::Job& job) { return job.piece.has_value(); })) return;
    node.disk_snapshot = node.machine.save();
    node.disk.snapshot = *snapshot;
    node.disk.snapshot_bytes = node.disk_snapshot.size();
    const Index first = snapshot->index > keep ? snapshot->index - keep : 0;
    std::erase_if(node.disk.entries, [&](const Entry& entry) { return entry.index < first; });
    core(id).snapshot_taken(*snapshot, node.disk.snapshot_bytes);
    say("{} has a snapshot of entry {}", id, snapshot->index);
    look(id);
  }

  void deliver(const Message& message) {
    if (!nodes.contains(message.to) || !is_up(message.to)) return;
    if (tells_messages) say("{}", describe(message));
    if (auto taken = core(message.to).receive(message); !taken)
      throw Broken(fmt::format("{}: refused: {}", describe(message), taken.error().text));
    look(message.to);
  }

  void read(MemberId id) {
    const std::uint64_t number = reads_.size();
    if (!core(id).read(number)) return;
    reads_.push_back(committed_.size());
    look(id);
  }

  Index committed() const { return committed_.size(); }

  /// Takes what the member wants done, until there is nothing more, and checks it.
  void look(MemberId id) {
    Node& node = nodes.at(id);
    while (node.core) {
      Ready ready = node.core->take_ready();
      check_role(id);
      if (ready.empty()) return;
      for (Message& message : ready.messages) network.push_back(std::move(message));
      for (SnapshotRead& wanted : ready.snapshot_reads) {
        auto& piece = std::get<SnapshotPiece>(wanted.message.body);
        if (node.disk.snapshot != piece.snapshot) continue;  // there is a newer one
        piece.bytes = std::make_shared<const std::string>(node.disk_snapshot.substr(piece.offset, wanted.length));
        network.push_back(std::move(wanted.message));
      }
      for (const Entry& entry : ready.committed) apply(id, node, entry);
      if (ready.write != 0) {
        check_entries(node, ready);
        node.jobs.push_back({ready.write, ready.vote, ready.cut_from, std::move(ready.entries), {}});
        if (ready.cut_from != 0) look_at_cut(id, node);
      }
      for (SnapshotWrite& piece : ready.snapshot_writes) node.jobs.push_back({.piece = std::move(piece)});
      for (const Read& read : ready.reads) {
        seen.reads += read.confirmed;
        if (read.confirmed && read.index < reads_.at(read.id))
          throw Broken(fmt::format("a read got entry {} when {} was committed", read.index, reads_.at(read.id)));
        say("{} answers read {}: {}", id, read.id,
            read.confirmed ? fmt::format("after entry {}", read.index) : "not confirmed");
      }
    }
  }

 private:
  static void lose_jobs(Node& node, std::size_t done) {
    for (std::size_t i = 0; i < done && i < node.jobs.size(); ++i) node.carry_out(node.jobs[i]);
    node.jobs.clear();
  }

  void check_role(MemberId id) {
    const Core& core = *nodes.at(id).core;
    const auto [known, is_first] = roles_.emplace(id, std::pair(core.role(), core.term()));
    if (!is_first && known->second != std::pair(core.role(), core.term())) {
      known->second = {core.role(), core.term()};
      constexpr const char* kNames[] = {"follows", "stands", "leads", "has lost its disk"};
      say("{} {} in term {}", id, kNames[static_cast<int>(core.role())], core.term());
    }
    if (core.role() != Role::leader) return;
    const auto [leader, is_new] = leaders_.emplace(core.term(), id);
    seen.leaders += is_new;
    if (leader->second != id) throw Broken(fmt::format("{} and {} lead in term {}", leader->second, id, core.term()));
    // Votes may come so late that a later term has committed more. Such a leader commits nothing.
    for (const auto& [term, index] : committed_by_)
      if (is_new && term <= core.term() && core.last() <= index)
        throw Broken(fmt::format("{} leads with {} entries; committed are {}", id, core.last() - 1, index));
  }

  /// Entries of the same index and term are the same, and so are those before them.
  void check_entries(const Node& node, const Ready& ready) {
    for (const Entry& entry : ready.entries) {
      const std::uint64_t sum = entry.bytes ? std::hash<std::string>()(*entry.bytes) : 0;
      const bool follows = &entry != &ready.entries.front();
      const std::pair now(follows ? (&entry - 1)->term : 0, mix(sum, static_cast<std::uint64_t>(entry.kind)));
      const auto [known, is_new] = entries_.emplace(std::pair(entry.index, entry.term), now);
      if (!is_new && (known->second.second != now.second ||
                      (follows && known->second.first != 0 && known->second.first != now.first)))
        throw Broken(
            fmt::format("member {} has another entry {} of term {}", node.options.self, entry.index, entry.term));
      if (follows) known->second.first = now.first;
    }
  }

  /// Who is a member is what the log says that is left.
  void look_at_cut(MemberId id, const Node& node) {
    ++seen.cuts;
    std::vector<Entry> log = node.disk.entries;
    for (const Node::Job& job : node.jobs) {
      const Members before = newest_members(node.disk.snapshot, log);
      if (job.cut_from != 0) std::erase_if(log, [&](const Entry& entry) { return entry.index >= job.cut_from; });
      seen.undone_members += newest_members(node.disk.snapshot, log) != before;
      log.insert(log.end(), job.entries.begin(), job.entries.end());
    }
    if (const Members left = newest_members(node.disk.snapshot, log); left != node.core->members())
      throw Broken(fmt::format("member {} has the members of entry {}; its log, those of entry {}", id,
                               node.core->members().since, left.since));
  }
  static Members newest_members(const SnapshotId& snapshot, const std::vector<Entry>& log) {
    const auto last =
        std::find_if(log.rbegin(), log.rend(), [](const Entry& e) { return e.kind == EntryKind::members; });
    if (last == log.rend() || last->index <= snapshot.index) return snapshot.members;
    return {last->index, *unpack_members(*last->bytes)};
  }

  void apply(MemberId id, Node& node, const Entry& entry) {
    node.machine.apply(entry);
    const std::pair now(entry.term, node.machine.sum);
    if (entry.index == committed_.size() + 1) {
      committed_.push_back(now);
      committed_by_[node.core->term()] = entry.index;
      ++seen.committed;
      seen.settled_members += entry.kind == EntryKind::members;
    }
    if (committed_.at(entry.index - 1) != now)
      throw Broken(fmt::format("member {} applied another entry {}: of term {}, not {}", id, entry.index, entry.term,
                               committed_.at(entry.index - 1).first));
    if (entry.kind == EntryKind::data) say("{} applies {}: {}", id, entry.index, *entry.bytes);
  }

  std::map<MemberId, std::pair<Role, Term>> roles_;
  std::map<Term, MemberId> leaders_;
  std::map<std::pair<Index, Term>, std::pair<Term, std::uint64_t>> entries_;  // → term of the one before, sum
  std::vector<std::pair<Term, std::uint64_t>> committed_;                     // term, sum of the machine after it
  std::map<Term, Index> committed_by_;                                        // the last one that each term committed
  std::vector<Index> reads_;                                                  // what was committed when they were asked
};

}  // namespace flurm::raft::testing

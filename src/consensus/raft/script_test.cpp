// raft/script_test.cpp — one short script for each rule of the log, with what the members did: testdata/*.txt.
//
// A script is commands, "----", and what came of them, until the next empty line. FLURM_UPDATE_GOLDEN=1 writes the
// results anew; read the difference before you commit it.
//
//   members 1 2 3, waiting 4     founders of a log, and members that wait for a leader
//   tick 1 20                    member 1's clock goes on; without a number once, for `all` for everybody
//   stand 1                      the others miss their leader, and 1 stands for election
//   run 5                        everybody's clocks, and all that follows from it: messages and writes
//   settle, step 3               no clock: all that follows, or as many messages
//   cut 1 2, cut 1, join         messages between 1 and 2, or to and from 1, are lost; and no more
//   slow 1, store 1              1's disk writes only when told so
//   crash 1, start 1, wipe 1, fail 1, reopen 1, full 1      a process; its disk lost, failed, mended, without room for
//   snapshots propose 1 a b, read 1, snapshot 1, hand_over 1 2, gone 2 1 (2 hears that 1 has ended) add 1 4, promote 1
//   4, remove 1 4                        1 is asked to change the members messages                     each message
//   that is delivered is shown from now on show                         where everybody stands
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "base/testing/printed_page.hpp"
#include "raft/testing/world.hpp"

namespace flurm::raft::testing {
namespace {

class Script {
 public:
  Script() {
    world_.tell = [this](const std::string& line) { out_ += line + "\n"; };
  }

  std::string run(const std::string& line) {
    out_.clear();
    std::istringstream in(line);
    std::string what;
    in >> what;
    std::vector<std::string> words;
    for (std::string word; in >> word;) words.push_back(word);
    const auto id = [&](std::size_t i) { return i < words.size() ? std::strtoull(words[i].c_str(), nullptr, 10) : 0; };
    if (!run(what, id(0), id(1), words)) ADD_FAILURE() << "no such command: " << line;
    return out_;
  }

 private:
  bool run(const std::string& what, MemberId id, MemberId other, const std::vector<std::string>& words) {
    if (what == "members" || what == "waiting") {
      std::vector<Member> founders;
      founders.reserve(words.size());
      for (const std::string& word : words) founders.push_back({std::strtoull(word.c_str(), nullptr, 10), "", true});
      for (const Member& member : founders)
        world_.add(options(member.id), what == "members" ? founders : std::vector<Member>());
    } else if (what == "tick") {
      for (std::uint64_t n = std::max<std::uint64_t>(other, 1); n > 0; --n) tick(id);
    } else if (what == "stand") {
      stand(id);
    } else if (what == "run") {
      for (; id > 0; --id) {
        tick(0);
        settle(kAll);
      }
    } else if (what == "settle") {
      settle(kAll);
    } else if (what == "step") {
      settle(id);
    } else if (what == "cut") {
      cut_.insert({id, other});
    } else if (what == "join") {
      cut_.clear();
    } else if (what == "messages") {
      world_.tells_messages = true;
    } else if (what == "show") {
      show();
    } else {
      return disk(what, id) || ask(what, id, other, words);
    }
    return true;
  }

  bool disk(const std::string& what, MemberId id) {
    if (what == "slow") {
      slow_.insert(id);
    } else if (what == "store") {
      slow_.erase(id);
      while (!world_.nodes.at(id).jobs.empty()) world_.store(id);
    } else if (what == "full") {
      full_ = id;
    } else if (what == "crash") {
      world_.crash(id, 0);
    } else if (what == "wipe") {
      world_.nodes.at(id).disk = {};
    } else if (what == "start") {
      world_.start(id);
    } else if (what == "fail") {
      world_.fail_disk(id, 0);
    } else if (what == "reopen") {
      world_.reopen(id);
    } else {
      return false;
    }
    return true;
  }

  bool ask(const std::string& what, MemberId id, MemberId other, const std::vector<std::string>& words) {
    Core& core = world_.core(id);
    if (what == "propose") {
      std::vector<Bytes> entries;
      for (std::size_t i = 1; i < words.size(); ++i) entries.push_back(std::make_shared<const std::string>(words[i]));
      answer(core.propose(std::move(entries)));
    } else if (what == "add") {
      answer(core.add_member({other, "", false}));
    } else if (what == "promote") {
      answer(core.promote_member(other));
    } else if (what == "remove") {
      answer(core.remove_member(other));
    } else if (what == "hand_over") {
      if (auto done = core.hand_over(other); !done) refuse(done.error());
    } else if (what == "gone") {
      core.gone(other);
    } else if (what == "read") {
      world_.read(id);
    } else if (what == "snapshot") {
      world_.take_snapshot(id, 0);
    } else {
      return false;
    }
    world_.look(id);
    return true;
  }

  void answer(const Result<Place>& place) {
    if (!place) refuse(place.error());
  }
  void refuse(const Error& error) { world_.say("refused, {}: {}", errc_name(error.code), error.text); }

  static Options options(MemberId id) {
    Options out{.self = id, .seed = id};
    out.election_ticks = 10;
    out.heartbeat_ticks = 2;
    out.apart_ticks = 2;
    out.append_entries_max = 1;
    out.snapshot_piece_bytes = 40;
    out.snapshot_pieces_in_flight = 2;
    out.trailing_entries = 0;
    return out;
  }

  void tick(MemberId wanted) {
    for (auto& [id, node] : world_.nodes) {
      if (!node.core || (wanted != 0 && wanted != id)) continue;
      node.core->tick();
      world_.look(id);
    }
  }

  void stand(MemberId wanted) {
    for (auto& [id, node] : world_.nodes)
      for (unsigned n = node.options.election_ticks; node.core && id != wanted && n > 0; --n) node.core->tick();
    // What the others wanted to say meanwhile is lost.
    for (auto& [id, node] : world_.nodes) world_.look(id);
    world_.network.clear();
    while (world_.core(wanted).role() == Role::follower) tick(wanted);
  }

  /// Messages in their order, and after each one what the disks have to do.
  void settle(std::size_t messages) {
    store();
    for (; messages > 0 && !world_.network.empty(); --messages) {
      const Message message = std::move(world_.network.front());
      world_.network.pop_front();
      if (!is_cut(message.from, message.to)) world_.deliver(message);
      store();
    }
  }
  void store() {
    for (auto& [id, node] : world_.nodes)
      while (node.core && !node.jobs.empty() && !slow_.contains(id)) world_.store(id, full_ != id);
  }
  bool is_cut(MemberId a, MemberId b) const {
    return cut_.contains({a, b}) || cut_.contains({b, a}) || cut_.contains({a, 0}) || cut_.contains({b, 0});
  }

  void show() {
    constexpr const char* kRoles[] = {"follows", "stands", "leads", "failed"};
    for (const auto& [id, node] : world_.nodes) {
      if (!node.core) {
        world_.say("{}: down", id);
        continue;
      }
      const Core& core = *node.core;
      std::string log, members;
      for (const Entry& entry : node.disk.entries) log += fmt::format(" {}/{}", entry.index, entry.term);
      for (const Member& member : core.members().list)
        members += fmt::format(" {}{}", member.id, member.votes ? "" : "?");
      world_.say("{}: {} in term {}, leader {}; members{}{}; on disk{}{}, committed {}", id,
                 kRoles[static_cast<int>(core.role())], core.term(), core.leader(), members,
                 core.has_settled() ? "" : " (not settled)",
                 core.snapshot() != 0 ? fmt::format(" snapshot {},", core.snapshot()) : "", log, core.committed());
    }
  }

  static constexpr std::size_t kAll = 10000;
  World world_;
  std::string out_;
  std::set<std::pair<MemberId, MemberId>> cut_;
  std::set<MemberId> slow_;
  MemberId full_ = 0;
};

/// The script again, with what comes of it now.
std::string play(const std::string& text) {
  Script script;
  std::istringstream in(text);
  std::string out, results;
  bool is_result = false;
  for (std::string line; std::getline(in, line);) {
    if (line == "----") {
      out.append(line).append("\n").append(results);
      results.clear();
      is_result = true;
    } else if (line.empty()) {
      out += "\n";
      is_result = false;
    } else if (!is_result) {
      out += line + "\n";
      if (line.front() != '#') results += script.run(line);
    }
  }
  return out;
}

TEST(RaftScript, EachRuleHolds) {
  std::set<std::filesystem::path> files;
  for (const auto& file : std::filesystem::directory_iterator(FLURM_SOURCE_DIR "/src/consensus/raft/testdata"))
    files.insert(file);
  EXPECT_GE(files.size(), 14U);
  for (const std::filesystem::path& file : files) {
    SCOPED_TRACE(file);
    std::stringstream text;
    text << std::ifstream(file).rdbuf();
    try {
      expect_printed_page(file, play(text.str()));
    } catch (const Broken& error) {
      ADD_FAILURE() << error.what();
    }
  }
}

}  // namespace
}  // namespace flurm::raft::testing

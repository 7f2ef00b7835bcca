// libraft_compat/oldlog_test.cpp — what is peculiar to libraft's files and messages.
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <vector>

#include "libraft_compat/encoding.hpp"
#include "libraft_compat/files.hpp"
#include "libraft_compat/interpreter.hpp"
#include "libraft_compat/segment.hpp"
#include "wal/testing/simulated_disk.hpp"

namespace flurm::oldlog {
namespace {

const std::vector<raft::Member> kThree = {{1, "a"}, {2, "b"}, {3, "c", false}};

raft::Bytes bytes_of(std::size_t size) { return std::make_shared<const std::string>(size, 'x'); }

/// The founding, and then one entry of each of these terms.
raft::Stored log_of(const std::vector<raft::Term>& terms) {
  raft::Stored stored = raft::founding(kThree);
  for (const raft::Term term : terms)
    stored.entries.push_back({stored.entries.size() + 1, term, raft::EntryKind::data, bytes_of(8)});
  stored.vote.term = terms.back();
  return stored;
}

/// Member 1, and what member 2 makes of its words.
struct Pair {
  explicit Pair(const std::vector<raft::Term>& terms) : core(*raft::Core::open({.self = 1}, log_of(terms))) {}
  std::vector<raft::Message> carry(decltype(raft::Message::body) body, std::uint64_t now_ms = 0) {
    said = ours.say({1, 2, core.term(), std::move(body)}, now_ms);
    if (said.bytes.empty()) return {};
    EXPECT_EQ(message_size(said.bytes), said.bytes.size());
    return theirs.hear(said.bytes).value();
  }
  raft::Core core;
  Interpreter ours{core, 1, 2}, theirs{core, 2, 1};
  Interpreter::Said said;
};

TEST(Interpreter, each_request_reaches_an_entry_of_the_leaders_term) {
  Pair pair({2, 2, 2, 5, 5});
  EXPECT_EQ(describe(pair.carry(raft::AppendRequest{2, 2, 6}).at(0)),
            "1 > 2, term 5: append 3 to 5 after 2 of term 2, committed 6");
  EXPECT_EQ(describe(pair.carry(raft::AppendRequest{5, 5, 6}).at(0)),
            "1 > 2, term 5: heartbeat after 5 of term 5, committed 6");
}

TEST(Interpreter, more_entries_than_one_of_our_messages_holds_become_several) {
  std::vector<raft::Term> terms(40'000, 2);
  terms.push_back(3);
  Pair pair(terms);
  raft::Index reached = 0;
  for (const raft::Message& message : pair.carry(raft::AppendRequest{})) {
    ASSERT_TRUE(check(message));
    const auto& request = std::get<raft::AppendRequest>(message.body);
    EXPECT_EQ(request.previous, reached);
    reached += request.entries.size();
  }
  EXPECT_EQ(reached, 40'002U);
}

TEST(Interpreter, a_snapshot_goes_whole_and_again_after_a_while) {
  Pair pair({2});
  const raft::SnapshotId id{2, 2, {1, kThree}};
  EXPECT_TRUE(pair.carry(raft::SnapshotPiece{id, 30, 0, bytes_of(20)}).empty());
  EXPECT_EQ(describe(pair.said.answers.at(0)), "2 > 1, term 2: snapshot 2, have 20 bytes");
  const raft::SnapshotPiece last{id, 30, 20, bytes_of(10)};
  const auto whole = std::get<raft::SnapshotPiece>(pair.carry(last).at(0).body);
  EXPECT_EQ(whole.snapshot, id);
  EXPECT_EQ(*whole.bytes, *bytes_of(30));
  EXPECT_EQ(pair.carry(last, 150).size(), 0U);
  EXPECT_EQ(pair.carry(last, 2500).size(), 1U);
}

TEST(Interpreter, a_trial_names_the_term_to_come) {
  Pair pair({4});
  pair.carry(raft::VoteRequest{true, 2, 4});
  EXPECT_EQ(pair.said.bytes, numbers({3, 40, 5, 1, 2, 4, 2}));
  EXPECT_EQ(describe(pair.ours.hear(numbers({4, 24, 5, 1, 1}))->at(0)), "2 > 1, term 4: would yes");
  // The other is further in terms and has the shorter log: it would refuse us, and we it.
  const auto heard = pair.ours.hear(numbers({3, 40, 9, 2, 1, 1, 2}));
  for (const raft::Message& message : *heard) ASSERT_TRUE(pair.core.receive(message));
  EXPECT_EQ(pair.core.term(), 8U);
}

TEST(Interpreter, changed_bytes_are_refused_or_understood) {
  Pair pair({2, 3});
  std::vector<std::string> samples;
  pair.carry(raft::AppendRequest{});
  samples.push_back(pair.said.bytes);
  pair.carry(raft::SnapshotPiece{{2, 2, {1, kThree}}, 8, 0, bytes_of(8)});
  samples.push_back(pair.said.bytes);
  std::mt19937 random(1);
  int refused = 0, understood = 0;
  for (int i = 0; i < 100'000; ++i) {
    std::string bytes = samples[i % 2];
    for (int n = 0; n <= i % 3; ++n) bytes[random() % bytes.size()] = static_cast<char>(random());
    const auto size = message_size(bytes);
    if (size && *size > bytes.size()) continue;
    ++(size && pair.theirs.hear(bytes.substr(0, *size)) ? understood : refused);
  }
  EXPECT_GT(refused, 1000);
  EXPECT_GT(understood, 1000);
}

TEST(OldFiles, an_interrupted_write_is_left_out_and_a_changed_one_is_damage) {
  const std::string good = segment_bytes(log_of({2, 2}).entries);
  const std::vector<raft::Entry> large = {{4, 2, raft::EntryKind::data, bytes_of(5000)}};
  const std::string written = good + segment_bytes(large).substr(8), room(4096, '\0');
  wal::testing::SimulatedDisk disk(1);
  disk.put("metadata1", numbers({1, 1, 2, 0}));
  for (std::size_t at = good.size(); at < written.size(); at = (at / 512 + 1) * 512) {
    disk.put("open-1", (written + room).replace(at, 512 - at % 512, 512 - at % 512, '\0'));
    EXPECT_EQ(oldlog::read_whole(disk).value().entries.size(), 3U) << at;
    disk.put("open-1", written + room);
    EXPECT_EQ(oldlog::read_whole(disk).value().entries.size(), 4U);
    disk.flip("open-1", at * 8);
    EXPECT_FALSE(oldlog::read_whole(disk)) << at;
  }
}

TEST(OldFiles, the_members_of_a_recovery_get_the_term_before_them) {
  wal::WholeLog whole{.vote = {6}, .entries = log_of({6}).entries};
  whole.entries.push_back({3, 1, raft::EntryKind::members, whole.entries[0].bytes});
  wal::testing::SimulatedDisk disk(1);
  ASSERT_TRUE(oldlog::write_whole(disk, whole));
  EXPECT_EQ(oldlog::read_whole(disk).value().entries.at(2).term, 6U);
}

}  // namespace
}  // namespace flurm::oldlog

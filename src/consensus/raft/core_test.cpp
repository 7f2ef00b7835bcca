// raft/core_test.cpp — what the core refuses, and what it keeps within bounds.
#include "raft/core.hpp"

#include <gtest/gtest.h>

#include "codec/fuzz.hpp"
#include "raft/packed.hpp"

namespace flurm::raft {

void fields(codec::Archive& ar, Message& m);  // packed.cpp

namespace {

const std::vector<Member> kThree = {{1, "a", true}, {2, "b", true}, {3, "c", true}};

Bytes bytes(std::size_t size) { return std::make_shared<const std::string>(size, 'x'); }

/// Its disk stores everything at once; nobody hears what it says.
std::vector<Message> run(Core& core) {
  std::vector<Message> said;
  for (Ready ready = core.take_ready(); !ready.empty(); ready = core.take_ready()) {
    if (ready.write != 0) core.stored(ready.write);
    for (const SnapshotWrite& piece : ready.snapshot_writes) core.snapshot_stored(piece);
    for (Message& message : ready.messages) said.push_back(std::move(message));
  }
  return said;
}

Core follower(Options options = {.self = 1}) { return *Core::open(options, founding(kThree)); }

/// Leads in term 2 with the votes of 2.
Core leader(Options options = {.self = 1}) {
  Core core = follower(options);
  for (unsigned i = 0; i < 2 * options.election_ticks; ++i) core.tick();
  EXPECT_TRUE(core.receive({2, 1, 1, VoteReply{true, true}}));
  run(core);
  EXPECT_TRUE(core.receive({2, 1, 2, VoteReply{false, true}}));
  run(core);
  EXPECT_EQ(core.role(), Role::leader);
  return core;
}

template <class T>
std::string refusal(const Result<T>& result) {
  return result ? "taken" : fmt::format("{}: {}", errc_name(result.error().code), result.error().text);
}

TEST(RaftCore, OptionsHaveBounds) {
  EXPECT_EQ(refusal(Core::open({}, {})), "einval: the member ID must not be 0");
  EXPECT_EQ(refusal(Core::open({.self = 1, .election_ticks = 1}, {})),
            "einval: election_ticks is 1; allowed: 2 to 1000000");
  EXPECT_EQ(refusal(Core::open({.self = 1, .heartbeat_ticks = 51}, {})),
            "einval: heartbeat_ticks is 51; allowed: 1 to 50");
}

TEST(RaftCore, ADiskThatIsSlowerThanAnElectionStillLetsItEnd) {
  Core core = *Core::open({.self = 1}, founding({kThree[0]}));
  core.tick();
  const Ready stood = core.take_ready();
  for (int i = 0; i < 1000; ++i) core.tick();
  core.stored(stood.write);
  EXPECT_EQ(core.role(), Role::leader);
}

TEST(RaftCore, WhatIsCommittedCanWaitForWhoAsksOrForTheNextTick) {
  Core core = leader({.self = 1, .tells_at_once = false});
  for (const MemberId id : {2, 3}) ASSERT_TRUE(core.receive({id, 1, 2, AppendReply{true, 1, 2}}));
  EXPECT_TRUE(run(core).empty());
  core.tell_committed(2);
  EXPECT_EQ(describe(run(core).at(0)), "1 > 2, term 2: heartbeat after 2 of term 2, committed 2");
  core.tick();
  EXPECT_EQ(describe(run(core).at(0)), "1 > 3, term 2: heartbeat after 2 of term 2, committed 2");
}

TEST(RaftCore, WhoJoinsDoesNotBelieveThatItIsStillTheOnlyMember) {
  Core core = *Core::open({.self = 1, .joins = true}, {});
  ASSERT_TRUE(core.receive({2, 1, 5, AppendRequest{0, 0, 2, 1, founding({kThree[0]}).entries}}));
  for (int i = 0; i < 1000; ++i) core.tick(), run(core);
  EXPECT_EQ(core.role(), Role::follower);
  const Entry grown{2, 5, EntryKind::members, founding(kThree).entries[0].bytes};
  ASSERT_TRUE(core.receive({2, 1, 5, AppendRequest{1, 1, 2, 2, {grown}}}));
  EXPECT_TRUE(core.joins());
  run(core);
  EXPECT_FALSE(core.joins());
}

TEST(RaftCore, WhatIsStoredMustBeOneLog) {
  const auto opened = [](auto change) {
    Stored stored = founding(kThree);
    stored.entries.push_back({2, 1, EntryKind::data, bytes(1)});
    change(stored);
    return refusal(Core::open({.self = 1}, std::move(stored)));
  };
  EXPECT_EQ(opened([](Stored&) {}), "taken");
  EXPECT_EQ(opened([](Stored& s) { s.entries[1].index = 3; }),
            "corrupt: entry 3 of term 1 cannot follow entry 1 of term 1 (current term: 1)");
  EXPECT_EQ(opened([](Stored& s) { s.vote.term = 0; }),
            "corrupt: entry 1 of term 1 cannot follow entry 0 of term 0 (current term: 0)");
  EXPECT_EQ(opened([](Stored& s) { s.entries[0].bytes = bytes(3); }).substr(0, 17), "corrupt: entry 1:");
  const auto snapshot = [](Stored& s, Index index, Term term) {
    s.snapshot = {index, term, {1, kThree}};
    s.snapshot_bytes = 10;
  };
  EXPECT_EQ(opened([&](Stored& s) { snapshot(s, 2, 1); }), "taken");
  EXPECT_EQ(opened([&](Stored& s) { snapshot(s, 2, 2); }),
            "corrupt: entries 1 to 2 do not match the snapshot at entry 2 of term 2");
  EXPECT_EQ(opened([&](Stored& s) { snapshot(s, 5, 1); }),
            "corrupt: entries 1 to 2 do not match the snapshot at entry 5 of term 1");
}

TEST(RaftCore, ProposalsHaveBounds) {
  Core core = leader({.self = 1, .uncommitted_bytes_max = 1000});
  EXPECT_EQ(refusal(core.propose({})), "einval: the proposal has no entries");
  EXPECT_EQ(refusal(core.propose({nullptr})), "einval: entry of 0 bytes exceeds the limit of 67108864");
  EXPECT_EQ(refusal(core.propose({bytes(kEntryBytesMax + 1)})),
            "einval: entry of 67108865 bytes exceeds the limit of 67108864");
  EXPECT_EQ(refusal(core.propose({bytes(800)})), "taken");
  EXPECT_EQ(refusal(core.propose({bytes(800)})), "eagain: too much uncommitted data: 880 bytes, limit 1000");
  EXPECT_EQ(refusal(follower().propose({bytes(1)})), "not_leader: not the leader (leader ID: 0)");
}

TEST(RaftCore, ASlowMemberGetsNoMoreThanItsWindow) {
  Core core = leader({.self = 1, .append_entries_max = 1, .appends_in_flight_max = 3});
  ASSERT_TRUE(core.receive({2, 1, 2, AppendReply{true, 1, 2, 0}}));
  std::size_t sent = 0;
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(core.propose({bytes(10)}));
    for (const Message& message : run(core)) {
      const auto* append = std::get_if<AppendRequest>(&message.body);
      if (append && message.to == 2) sent += append->entries.size();
    }
  }
  EXPECT_EQ(sent, 3U);
}

TEST(RaftCore, MessagesThatMakeNoSenseAreRefused) {
  Core core = follower();
  const auto said = [&](const Message& message) { return refusal(core.receive(message)); };
  EXPECT_EQ(said({2, 3, 1, LeadNow{}}), "einval: a message for member 3 was delivered to member 1");
  EXPECT_EQ(said({0, 1, 1, LeadNow{}}), "einval: invalid message from member 0 to member 1 in term 1");
  const Entry entry{3, 2, EntryKind::data, bytes(1)};
  EXPECT_EQ(said({2, 1, 2, AppendRequest{.previous = 1, .previous_term = 1, .entries = {entry}}}),
            "einval: entry 3 of term 2 cannot follow entry 1 of term 1");
  EXPECT_EQ(said({2, 1, 1, AppendRequest{.previous = 2, .previous_term = 1, .entries = {entry}}}),
            "einval: an entry of term 2 was sent in the earlier term 1");
  EXPECT_EQ(said({2, 1, 2, SnapshotPiece{{5, 1, {1, kThree}}, 10, 8, bytes(3)}}),
            "einval: chunk of 3 bytes at offset 8 exceeds the snapshot size of 10");
  EXPECT_EQ(said({2, 1, 2, AppendRequest{.previous = 1, .previous_term = 1, .committed = 1}}), "taken");
  EXPECT_EQ(said({3, 1, 2, AppendRequest{}}),
            "corrupt: member 3 claims to be the leader of term 2, but the leader is member 2");
  EXPECT_EQ(said({2, 1, 2, AppendRequest{.previous = 1, .previous_term = 2}}),
            "corrupt: the leader's entry 1 has term 2, but the committed local entry has term 1");
  Core leads = leader();
  EXPECT_EQ(refusal(leads.receive({2, 1, 2, AppendReply{true, 1, 9, 0}})),
            "einval: member 2 acknowledged entry 9 and request 1, but the latest are 2 and 2");
}

/// Numbers so small that some of them fit to each other.
Message nonsense(std::uint64_t seed) {
  auto message = codec::fuzz<Message>(seed, kMessageVersion);
  const auto squeeze = [](std::uint64_t& number, std::uint64_t below) { number %= below; };
  message.from = 2 + message.from % 2;
  message.to = 1;
  message.term = 1 + message.term % 6;
  if (auto* reply = std::get_if<AppendReply>(&message.body)) {
    for (std::uint64_t* number : {&reply->number, &reply->index, &reply->term}) squeeze(*number, 6);
  } else if (auto* append = std::get_if<AppendRequest>(&message.body)) {
    squeeze(append->previous, 6);
    append->previous_term = append->previous == 0 ? 0 : 1 + append->previous_term % message.term;
    squeeze(append->committed, 9);
    Index index = append->previous;
    for (Entry& entry : append->entries)
      entry = {++index, message.term, seed % 3 == 0 ? EntryKind::members : EntryKind::data,
               std::make_shared<const std::string>(
                   pack_members({kThree.begin(), kThree.begin() + static_cast<std::ptrdiff_t>(1 + seed % 3)}))};
  } else if (auto* piece = std::get_if<SnapshotPiece>(&message.body)) {
    piece->snapshot = {1 + piece->snapshot.index % 9, 1 + piece->snapshot.term % message.term, {1, kThree}};
    piece->bytes = bytes(5);
    piece->offset = 0;
    piece->size = 5 + seed % 2;
  } else if (auto* asked = std::get_if<VoteRequest>(&message.body)) {
    squeeze(asked->last_index, 9);
    squeeze(asked->last_term, message.term + 1);
  }
  return message;
}

TEST(RaftCore, NoMessageBreaksIt) {
  std::size_t taken = 0, refused = 0, proposed = 0;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Core core = seed % 2 == 0 ? leader() : follower();
    for (std::uint64_t i = 0; i < 40; ++i) {
      ++(core.receive(nonsense(seed * 1000 + i)) ? taken : refused);
      for (int tick = 0; tick < 30; ++tick) core.tick();
      proposed += core.propose({bytes(1)}).has_value();
      run(core);
    }
  }
  EXPECT_GT(taken, 10000U);
  EXPECT_GT(refused, 100U);
  EXPECT_GT(proposed, 100U);
}

}  // namespace
}  // namespace flurm::raft

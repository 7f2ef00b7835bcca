// raft/packed_test.cpp — messages survive their way through bytes; damaged ones are refused and crash nothing.
#include "raft/packed.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "codec/fuzz.hpp"
#include "raft/members.hpp"

namespace flurm::raft {

void fields(codec::Archive& ar, Message& m);  // packed.cpp

namespace {

bool same(const Bytes& a, const Bytes& b) { return (a == nullptr) == (b == nullptr) && (!a || *a == *b); }
bool same(const Entry& a, const Entry& b) {
  return a.index == b.index && a.term == b.term && a.kind == b.kind && same(a.bytes, b.bytes);
}
bool same(const AppendRequest& a, const AppendRequest& b) {
  return a.previous == b.previous && a.previous_term == b.previous_term && a.committed == b.committed &&
         a.number == b.number && std::ranges::equal(a.entries, b.entries, [](auto& x, auto& y) { return same(x, y); });
}
bool same(const SnapshotPiece& a, const SnapshotPiece& b) {
  return a.snapshot == b.snapshot && a.size == b.size && a.offset == b.offset && same(a.bytes, b.bytes);
}
template <class Body>
bool same(const Body& a, const Body& b) {
  return a == b;
}
bool same(const Message& a, const Message& b) {
  if (a.from != b.from || a.to != b.to || a.term != b.term || a.body.index() != b.body.index()) return false;
  return std::visit([&](const auto& body) { return same(body, std::get<std::decay_t<decltype(body)>>(b.body)); },
                    a.body);
}

TEST(RaftPacked, EveryMessageSurvives) {
  std::size_t kinds = 0;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    const auto message = codec::fuzz<Message>(seed, kMessageVersion);
    kinds |= std::size_t{1} << message.body.index();
    const auto back = unpack_message(pack_message(message));
    ASSERT_TRUE(back) << seed << ": " << back.error().text;
    EXPECT_TRUE(same(message, *back)) << seed << ": " << describe(message);
  }
  EXPECT_EQ(kinds, (std::size_t{1} << std::variant_size_v<decltype(Message::body)>)-1);
}

TEST(RaftPacked, DamagedBytesAreRefusedOrAnotherMessage) {
  std::size_t sound = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const std::string bytes = pack_message(codec::fuzz<Message>(seed, kMessageVersion));
    for (std::size_t length = 0; length < bytes.size(); ++length)
      EXPECT_FALSE(unpack_message(std::string_view(bytes).substr(0, length))) << seed << ", the first " << length;
    EXPECT_FALSE(unpack_message(bytes + '\0')) << seed;
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << (seed + at) % 8));
      // Whatever still is a message must be one that can be looked at.
      if (const auto message = unpack_message(damaged)) sound += check(*message).has_value();
    }
  }
  EXPECT_GT(sound, 0U) << "numbers may be any";
}

TEST(RaftPacked, AnotherVersionIsNamed) {
  std::string bytes = pack_message({1, 2, 3, LeadNow{}});
  bytes[1] = 9;
  const auto refused = unpack_message(bytes);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::protocol_version);
  EXPECT_EQ(refused.error().text, "unsupported message version 9; this controller uses version 1");
}

TEST(RaftMembers, SurviveAndAreRefusedWhenTheyMakeNoSense) {
  const std::vector<Member> members = {{1, "a:1", true}, {7, "", false}, {9, std::string("x\0y", 3), true}};
  EXPECT_EQ(unpack_members(pack_members(members)), members);
  const auto text = [](const std::vector<Member>& list) {
    const Result<void> checked = check(list);
    return checked ? std::string() : checked.error().text;
  };
  EXPECT_EQ(text({{2}, {1}}), "member 1 follows member 2: IDs must be positive and ascending");
  EXPECT_EQ(text({{0}}), "member 0 follows member 0: IDs must be positive and ascending");
  EXPECT_EQ(text({{1, "", false}}), "none of the 1 members is a voting member");
  EXPECT_EQ(text({{1, std::string(256, 'a')}}), "member 1: address of 256 bytes exceeds the limit of 255");
  std::vector<Member> many;
  for (MemberId id = 1; id <= 64; ++id) many.push_back({id});
  EXPECT_EQ(text(many), "64 members exceed the limit of 63");
  EXPECT_FALSE(unpack_members("")) << "no bytes";
  EXPECT_FALSE(unpack_members(pack_members(members) + "x")) << "too many bytes";
}

}  // namespace
}  // namespace flurm::raft

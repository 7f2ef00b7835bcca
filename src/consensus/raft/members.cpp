// raft/members.cpp — see members.hpp.
#include "raft/members.hpp"

#include <algorithm>
#include <utility>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"

namespace flurm::raft {
namespace {

// These bytes lie in logs for good: a new version is a new number, and old ones stay readable.
constexpr std::uint16_t kVersion = 1;

struct PackedMembers {
  std::uint16_t version = kVersion;
  std::vector<Member> list{};
};

void fields(codec::Archive& ar, PackedMembers& m) {
  ar("version", m.version);
  if (m.version != kVersion) return ar.reject("unknown version");
  ar("list", m.list);
}

}  // namespace

void fields(codec::Archive& ar, Member& m) {
  ar("id", m.id);
  ar("address", codec::bytes(m.address));
  ar("votes", m.votes);
}

Result<void> check(const std::vector<Member>& members) {
  if (members.size() > kMembersMax)
    return fail(Errc::einval, "{} members exceed the limit of {}", members.size(), kMembersMax);
  MemberId before = 0;
  for (const Member& member : members) {
    if (member.id <= before)
      return fail(Errc::einval, "member {} follows member {}: IDs must be positive and ascending", member.id, before);
    if (member.address.size() > kAddressBytesMax)
      return fail(Errc::einval, "member {}: address of {} bytes exceeds the limit of {}", member.id,
                  member.address.size(), kAddressBytesMax);
    before = member.id;
  }
  if (std::ranges::none_of(members, &Member::votes))
    return fail(Errc::einval, "none of the {} members is a voting member", members.size());
  return {};
}

std::string pack_members(const std::vector<Member>& members) {
  const Result<void> good = check(members);
  FLURM_CHECK(good, "{}", good.error().text);
  return codec::pack(PackedMembers{.list = members}, kVersion);
}

Result<std::vector<Member>> unpack_members(std::string_view bytes) {
  FLURM_TRY(PackedMembers packed, codec::unpack<PackedMembers>(bytes, kVersion));
  if (Result<void> good = check(packed.list); !good) return fail(Errc::corrupt, "{}", good.error().text);
  return std::move(packed.list);
}

const Member* find_member(const std::vector<Member>& members, MemberId id) {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

std::size_t majority_of(const std::vector<Member>& members) {
  return static_cast<std::size_t>(std::ranges::count_if(members, &Member::votes)) / 2 + 1;
}

const Members& MembersHistory::at(Index index) const {
  const auto later = std::ranges::upper_bound(list_, index, {}, &Members::since);
  FLURM_CHECK(later != list_.begin(), "the members of entry {} are forgotten", index);
  return *std::prev(later);
}

void MembersHistory::cut(Index from) {
  while (list_.size() > 1 && list_.back().since >= from) list_.pop_back();
}

void MembersHistory::forget_before(Index index) {
  const auto later = std::ranges::upper_bound(list_, index, {}, &Members::since);
  if (later - list_.begin() > 1) list_.erase(list_.begin(), std::prev(later));
}

}  // namespace flurm::raft

// raft/members.hpp — who is a member, as an entry's bytes; and who was, for a log that may lose its end.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "raft/types.hpp"

namespace flurm::raft {

inline constexpr std::size_t kMembersMax = 63;
inline constexpr std::size_t kAddressBytesMax = 255;

/// Ids ascend and are not 0, addresses are short, somebody votes. Errors: einval, naming the member at fault.
Result<void> check(const std::vector<Member>& members);

/// The bytes of an entry of kind `members`; equal lists give equal bytes. The list must please check().
std::string pack_members(const std::vector<Member>& members);
/// Errors: corrupt.
Result<std::vector<Member>> unpack_members(std::string_view bytes);

const Member* find_member(const std::vector<Member>& members, MemberId id);
/// How many of them make a majority of those that vote.
std::size_t majority_of(const std::vector<Member>& members);

/// The members in force now, and those before each change that may still be undone or that a snapshot may ask for.
class MembersHistory {
 public:
  /// From a snapshot, which nothing can undo.
  void reset(Members members) { list_ = {std::move(members)}; }
  const Members& now() const { return list_.back(); }
  /// As of entry `index`, which must not lie before the last reset() or forget_before().
  const Members& at(Index index) const;
  void add(Members members) { list_.push_back(std::move(members)); }
  /// Entries from here on are cut off, and with them what they changed.
  void cut(Index from);
  void forget_before(Index index);

 private:
  std::vector<Members> list_ = std::vector<Members>(1);  // `since` ascends; never empty
};

}  // namespace flurm::raft

// libraft_compat/interpreter.hpp — between our core and one member that speaks the messages of libraft 0.15. No clock,
// no socket.
//
//   message:  u64 type, u64 length of the header, the header (a row of u64), the bytes of entries or of a snapshot
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "raft/core.hpp"
#include "raft/messages.hpp"

namespace flurm::oldlog {

/// How many bytes the message at the beginning of `bytes` has at least. When so many are there, that is its size.
/// Errors: corrupt.
Result<std::size_t> message_size(std::string_view bytes);

/// The old replies do not say which request they answer, so raft::Core::read() must not be used with such a member.
class Interpreter {
 public:
  /// `core` is that of member `self`, and outlives this.
  Interpreter(const raft::Core& core, raft::MemberId self, raft::MemberId other)
      : core_(core), self_(self), other_(other) {}

  struct Said {
    std::string bytes{};                   ///< for the other member; may be empty
    std::vector<raft::Message> answers{};  ///< for the core, in the other's name
  };
  /// To be called as soon as the core has handed the message out. now_ms: of any clock that does not jump.
  Said say(const raft::Message& message, std::uint64_t now_ms);
  /// What one whole message of the other means to the core, which should get it before the next one is heard. Errors:
  /// corrupt.
  Result<std::vector<raft::Message>> hear(std::string_view bytes);

 private:
  raft::Message from_other(raft::Term term, decltype(raft::Message::body) body) const;
  std::string say_append(raft::Term term, raft::AppendRequest request);
  Said say_piece(raft::Term term, const raft::SnapshotPiece& piece, std::uint64_t now_ms);
  Result<std::vector<raft::Message>> hear_append(std::string_view header, std::string_view data);
  Result<std::vector<raft::Message>> hear_snapshot(std::string_view header, std::string_view data) const;
  std::vector<raft::Message> hear_vote_request(std::string_view header);
  raft::Message hear_append_reply(std::string_view header);

  const raft::Core& core_;
  const raft::MemberId self_, other_;

  raft::Term trial_term_ = 0;  ///< for which the other last asked whether it would be elected
  raft::Index previous_ = 0;   ///< of the other's last request to append
  raft::Term leading_in_ = 0;  ///< of our last one,
  std::uint64_t number_ = 0;   ///< and its number

  /// A snapshot goes in one message, so its pieces are collected.
  struct Outgoing {
    raft::Index index = 0;
    std::string bytes{};  ///< all but the last piece
    std::uint64_t again_at_ms = 0;
  };
  Outgoing snapshot_;
};

}  // namespace flurm::oldlog

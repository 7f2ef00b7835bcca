// raft/packed.hpp — messages between members as bytes, for whoever carries them.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "raft/messages.hpp"

namespace flurm::raft {

/// The version that pack_message() writes. A message begins with it, so that a later release can speak an older one
/// while members are updated one after another.
inline constexpr std::uint16_t kMessageVersion = 1;
/// No packed message is longer; a transport refuses longer frames before it reads them.
inline constexpr std::size_t kMessageBytesMax = kAppendBytesMax + kAppendEntriesMax * std::size_t{32} + 65536;

std::string pack_message(const Message& message);
/// Reads all of `bytes`. Errors: protocol_version; corrupt, with field and offset. What comes out is a message of the
/// right form; Core::receive() looks at its sense.
Result<Message> unpack_message(std::string_view bytes);

}  // namespace flurm::raft

// raft/packed.cpp — see packed.hpp.
#include "raft/packed.hpp"

#include <memory>
#include <utility>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"

namespace flurm::raft {
namespace {

/// Bytes that are shared, or none.
struct Shared {
  Bytes& value;
  void code(codec::Archive& ar) {
    bool present = value != nullptr;
    ar.begin_optional(present, 1);
    if (!present) {
      if (ar.fills()) value = nullptr;
    } else if (ar.fills()) {
      std::string own;
      ar.bytes(own);
      value = std::make_shared<const std::string>(std::move(own));
    } else {
      ar.bytes(const_cast<std::string&>(*value));  // only archives that fill write into it
    }
  }
};
Shared shared(Bytes& value) { return {value}; }

template <std::size_t kind = 0>
void make_body(decltype(Message::body)& body, std::size_t wanted) {
  if constexpr (kind < std::variant_size_v<decltype(Message::body)>) {
    if (kind == wanted) {
      body.emplace<kind>();
    } else {
      make_body<kind + 1>(body, wanted);
    }
  }
}

}  // namespace

void fields(codec::Archive& ar, Member& m);  // members.cpp

void fields(codec::Archive& ar, Entry& m) {
  ar("index", m.index);
  ar("term", m.term);
  ar("kind", m.kind);
  ar("bytes", shared(m.bytes));
}

void fields(codec::Archive& ar, SnapshotId& m) {
  ar("index", m.index);
  ar("term", m.term);
  ar("members_since", m.members.since);
  ar("members", m.members.list);
}

void fields(codec::Archive& ar, VoteRequest& m) {
  ar("trial", m.trial);
  ar("last_index", m.last_index);
  ar("last_term", m.last_term);
}

void fields(codec::Archive& ar, VoteReply& m) {
  ar("trial", m.trial);
  ar("granted", m.granted);
}

void fields(codec::Archive& ar, AppendRequest& m) {
  ar("previous", m.previous);
  ar("previous_term", m.previous_term);
  ar("committed", m.committed);
  ar("number", m.number);
  ar("entries", m.entries);
}

void fields(codec::Archive& ar, AppendReply& m) {
  ar("agrees", m.agrees);
  ar("number", m.number);
  ar("index", m.index);
  ar("term", m.term);
}

void fields(codec::Archive& ar, SnapshotPiece& m) {
  ar("snapshot", m.snapshot);
  ar("size", m.size);
  ar("offset", m.offset);
  ar("bytes", shared(m.bytes));
}

void fields(codec::Archive& ar, SnapshotReply& m) {
  ar("index", m.index);
  ar("have", m.have);
  ar("failed", m.failed);
}

void fields(codec::Archive&, LeadNow&) {}

void fields(codec::Archive& ar, Message& m) {
  ar("from", m.from);
  ar("to", m.to);
  ar("term", m.term);
  auto kind = static_cast<std::uint8_t>(m.body.index());
  ar("kind", kind);
  constexpr std::size_t kKinds = std::variant_size_v<decltype(m.body)>;
  if (ar.kind() == codec::Kind::fuzz) kind = static_cast<std::uint8_t>(ar.choose(kKinds));
  if (kind >= kKinds) return ar.reject("unknown kind of message");
  if (ar.fills()) make_body(m.body, kind);
  std::visit([&](auto& body) { ar("body", body); }, m.body);
}

std::string pack_message(const Message& message) {
  std::string out;
  std::uint16_t version = kMessageVersion;
  codec::Packer(out, version).u16(version);
  codec::pack_to(out, message, version);
  return out;
}

Result<Message> unpack_message(std::string_view bytes) {
  if (bytes.size() > kMessageBytesMax)
    return fail(Errc::corrupt, "message of {} bytes exceeds the limit of {}", bytes.size(), kMessageBytesMax);
  codec::Unpacker unpacker(bytes, kMessageVersion);
  std::uint16_t version = 0;
  unpacker.u16(version);
  if (unpacker.ok() && version != kMessageVersion)
    return fail(Errc::protocol_version, "unsupported message version {}; this controller uses version {}", version,
                kMessageVersion);
  Message message;
  unpacker.item(message);
  FLURM_TRY_VOID(unpacker.finish());
  return message;
}

}  // namespace flurm::raft

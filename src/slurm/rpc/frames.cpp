// rpc/frames.cpp — reading frames; checking and making them.
#include "rpc/frames.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "auth/null_hash.hpp"
#include "auth/sha3.hpp"
#include "auth/web_tokens.hpp"
#include "base/debug_flags.hpp"
#include "io/await.hpp"
#include "wire/k12.hpp"
#include "wire/msg/return_code.hpp"

namespace flurm::rpc {
namespace {

std::uint32_t big_endian_u32(std::string_view bytes) {
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < 4; ++i) value = value << 8 | static_cast<unsigned char>(bytes[i]);
  return value;
}

/// Unpacks the body where it is described. Errors: corrupt.
Result<void> unpack_body(Message& message) {
  const wire::MessageInfo* info = wire::find_message(message.type());
  if (!info || !info->in(message.version())) return {};
  FLURM_TRY(message.message, info->unpack(message.body(), message.version()));
  return {};
}

/// Slurm writes a frame's length by itself. Once a connection has had an answer, its kernel holds the rest back until
/// this has been acknowledged, and ours would take 40 ms to do so.
void acknowledge(const io::Stream& stream) {
  const int yes = 1;
  (void)setsockopt(stream.fd(), IPPROTO_TCP, TCP_QUICKACK, &yes, sizeof yes);
}

std::string answer_authentication_failed(const wire::Header& request) {
  // 22.05 closes without a word; later releases say why, without a credential.
  if (request.version < wire::v24_11) return "";
  wire::ReturnCode code{static_cast<std::uint32_t>(Errc::protocol_authentication)};
  wire::Header header = wire::reply_header(request, wire::MsgType::RESPONSE_SLURM_RC);
  return wire::build_frame(std::move(header), std::nullopt, codec::pack(code, request.version));
}

std::string answer_unknown_version(std::string_view frame) {
  if (!wire::is_of_later_release(frame)) return "";
  const wire::Header header{.version = wire::kProvisionalRelease.protocol,
                            .msg_type = wire::MsgType::RESPONSE_SLURM_RC};
  return wire::build_frame(header, std::nullopt, codec::pack(Errc::protocol_version, header.version));
}

Result<void> authenticate(Message& message, const auth::Authenticator& authenticator, const OpenOptions& options) {
  if (options.for_another) return {};
  if (!message.auth) {
    if (options.is_answer) return {};
    return fail(Errc::protocol_authentication, "no credential");
  }
  if (message.auth->plugin_id == wire::AuthSection::jwt && !options.is_answer) {
    const auth::WebTokens* tokens = authenticator.web_tokens();
    if (!tokens) return fail(auth::WebTokens::not_accepted());
    FLURM_TRY(const auth::User user, tokens->user_of(message.auth->credential, message.auth->user_name));
    message.identity = {user.uid, user.gid};
    message.authenticated = true;
    return {};
  }
  if (message.auth->plugin_id != authenticator.plugin()) {
    return fail(Errc::protocol_authentication, "authentication plugin {} does not match the configured AuthType",
                message.auth->plugin_id);
  }
  FLURM_TRY(auth::Decoded decoded, authenticator.decode(message.auth->credential));
  bool acceptable = decoded.validity == auth::Validity::good ||
                    (decoded.validity == auth::Validity::replayed && options.accept_replayed);
  if (!acceptable) return fail(Errc::protocol_authentication, "{}", auth::validity_text(decoded.validity));
  if (wire::lacks_body_hash(decoded.payload, message.version()) && auth::needs_body_hash(decoded.uid))
    return fail(Errc::protocol_authentication,
                "the credential of uid {} has no hash of the message; root and SlurmUser always need one, and other "
                "users with block_null_hash",
                decoded.uid);
  if (!auth::sha3_matches(decoded.payload, message.type(), message.body()) &&
      !wire::body_hash_matches(decoded.payload, message.type(), message.body(), message.version())) {
    return fail(Errc::protocol_authentication, "the credential does not match the message");
  }
  message.identity = {decoded.uid, decoded.gid};
  message.authenticated = true;
  return {};
}

}  // namespace

std::string type_text(wire::MsgType type) {
  std::string_view name = wire::msg_type_name(type);
  return name.empty() ? fmt::format("type {}", static_cast<unsigned>(type)) : std::string(name);
}

std::optional<Errc> Message::code() const {
  if (is<wire::ReturnCode>()) return static_cast<Errc>(as<wire::ReturnCode>().return_code);
  if (is<wire::ReturnCode2>()) return static_cast<Errc>(as<wire::ReturnCode2>().return_code);
  return std::nullopt;
}

const void* Message::checked(std::string_view type_name) const {
  const wire::MessageInfo* info = wire::find_message(type());
  FLURM_CHECK(message && info && info->struct_name == type_name, "{} is no {}", type_text(type()), type_name);
  return message.get();
}

io::Task<Result<std::string>> read_frame(io::Stream& stream, std::string& buffer, std::uint32_t bytes_max,
                                         io::Deadline deadline) {
  // The announced length is believed only as bytes arrive: memory grows with what the peer really sends.
  constexpr std::size_t kGrowth = 32;
  std::size_t needed = 4;
  while (true) {
    if (buffer.size() >= 4) {
      std::uint32_t length = big_endian_u32(buffer);
      if (length > bytes_max) {
        co_return fail(Errc::protocol_insane_length, "a frame of {} bytes exceeds the limit of {}", length, bytes_max);
      }
      needed = std::size_t{4} + length;
      if (buffer.size() >= needed) break;
      // Doubling would copy a long frame several times, each time into pages that are new.
      if (buffer.capacity() < std::min(needed, buffer.size() * 2)) buffer.reserve(std::min(needed, buffer.size() * kGrowth));
    }
    if (buffer.size() == 4) acknowledge(stream);
    FLURM_AWAIT(std::size_t n, stream.read_append(buffer, deadline));
    if (n == 0) {
      if (buffer.empty()) co_return fail(Errc::closed);
      co_return fail(Errc::closed, "the peer closed the connection after {} of {} bytes", buffer.size(), needed);
    }
  }
  std::string frame;
  if (buffer.size() == needed) {
    buffer.erase(0, 4);
    frame = std::exchange(buffer, {});
  } else {
    frame = buffer.substr(4, needed - 4);
    buffer.erase(0, needed);
  }
  FLURM_TRACE("rpc.frame", {"peer", stream.peer()}, {"bytes", frame.size()});
  co_return frame;
}

std::expected<Message, Refusal> open_frame(std::string frame, const auth::Authenticator& authenticator, const OpenOptions& options) {
  Message message;
  message.frame = std::move(frame);
  Result<wire::Frame> split = wire::split_frame(message.frame);
  if (!split) return std::unexpected(Refusal{split.error(), answer_unknown_version(message.frame)});
  message.body_offset = message.frame.size() - split->body.size();
  message.header = std::move(split->header);
  message.auth = std::move(split->auth);
  if (auto done = authenticate(message, authenticator, options); !done) {
    return std::unexpected(Refusal{done.error(), answer_authentication_failed(message.header)});
  }
  if (auto done = unpack_body(message); !done) return std::unexpected(Refusal{done.error(), ""});
  return message;
}

Result<std::string> seal_head(wire::Header header, std::string_view body, const auth::Authenticator& authenticator,
                              std::optional<uid_t> restrict_uid) {
  wire::AuthSection section{.plugin_id = authenticator.plugin(), .credential = {}, .user_name = {}};
  FLURM_TRY(section.credential, authenticator.encode(wire::body_hash(header.msg_type, body), restrict_uid));
  return wire::frame_head(std::move(header), section, body.size());
}

Result<std::string> seal_frame(wire::Header header, std::string_view body, const auth::Authenticator& authenticator,
                               std::optional<uid_t> restrict_uid) {
  FLURM_TRY(std::string frame, seal_head(std::move(header), body, authenticator, restrict_uid));
  return frame.append(body);
}

void trace_request(const Message& request, uid_t uid, const std::string& peer) {
  FLURM_TRACE("rpc.request", {"type", type_text(request.type())}, {"uid", uid}, {"peer", peer},
              {"version", fmt::format("{:#06x}", request.version())});
  if (!is_flagged("rpc.raw")) return;
  constexpr std::size_t kShownMax = 256;
  std::string hex;
  for (const unsigned char byte : request.body().substr(0, kShownMax)) hex += fmt::format("{:02x}", byte);
  log(Level::debug, "rpc.raw", {{"type", type_text(request.type())}, {"bytes", request.body().size()}, {"body", hex}});
}

namespace {

std::string bare_head(wire::MsgType type, std::size_t body_bytes) {
  auto length = static_cast<std::uint32_t>(body_bytes + 2);
  auto number = static_cast<std::uint16_t>(type);
  std::string frame;
  for (int shift = 24; shift >= 0; shift -= 8) frame.push_back(static_cast<char>(length >> shift));
  frame.push_back(static_cast<char>(number >> 8));
  frame.push_back(static_cast<char>(number));
  return frame;
}

}  // namespace

std::string bare_frame(wire::MsgType type, std::string_view body) {
  std::string frame = bare_head(type, body.size());
  frame.append(body);
  return frame;
}

io::Task<Result<void>> write_bare_frame(io::Stream& stream, wire::MsgType type, io::SharedBytes body,
                                        io::Deadline deadline) {
  std::string head = bare_head(type, body->size());
  return stream.write_shared(std::move(head), std::move(body), deadline);
}

wire::MsgType bare_frame_type(std::string_view frame) {
  if (frame.size() < 2) return {};
  return static_cast<wire::MsgType>(static_cast<unsigned char>(frame[0]) << 8 | static_cast<unsigned char>(frame[1]));
}

Result<Message> open_bare_frame(std::string frame, std::uint16_t version) {
  if (frame.size() < 2) return fail(Errc::corrupt, "frame is too short ({} bytes)", frame.size());
  Message message;
  message.frame = std::move(frame);
  message.body_offset = 2;
  message.header.version = version;
  message.header.msg_type = bare_frame_type(message.frame);
  message.header.body_length = static_cast<std::uint32_t>(message.frame.size() - 2);
  if (auto done = unpack_body(message); !done) return fail(done.error());
  return message;
}

}  // namespace flurm::rpc

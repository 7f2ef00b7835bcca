// rpc/client.cpp — one request, one connection.
#include "rpc/client.hpp"

#include "base/debug_flags.hpp"
#include "io/await.hpp"
#include "io/worker.hpp"
#include "rpc/frames.hpp"
#include "rpc/pending_call.hpp"

namespace flurm::rpc {
namespace {

/// What a failed exchange means for the caller: whether the peer was reached, and how far it got.
Error exchange_error(const Error& error, const Address& to, Errc what) {
  if (error.code == Errc::timed_out) return {Errc::timed_out, fmt::format("{}: {}", to.text(), error.text)};
  return {what, fmt::format("{}: {}", to.text(), error.text)};
}

/// A frame whose body other calls may send too.
struct SharedFrame {
  std::string head;
  io::SharedBytes body;
};

io::Task<Result<SharedFrame>> seal(io::Loop& loop, const auth::Authenticator& authenticator, wire::Header header,
                                   io::SharedBytes body, std::optional<uid_t> restrict_uid) {
  auto sealing = io::on_worker(loop, [&] { return seal_head(std::move(header), *body, authenticator, restrict_uid); });
  Result<std::string> head = co_await sealing;
  if (!head) co_return fail(head.error());
  co_return SharedFrame{std::move(*head), std::move(body)};
}

io::Task<Result<io::Stream>> connect_and_send(io::Loop& loop, Address to, SharedFrame frame, io::Deadline deadline,
                                              const CallOptions& options) {
  const std::uint64_t connect_ms = options.connect_ms;
  const bool less = connect_ms != 0 && connect_ms < deadline.left_ms();
  auto connecting = io::connect_tcp(loop, to.host, to.port, less ? io::Deadline::in_ms(connect_ms) : deadline, options.owner);
  Result<io::Stream> stream = co_await connecting;
  if (!stream && less && stream.error().code == Errc::timed_out)
    co_return fail(Errc::communications_connection, "{}: connection timed out", to.text());
  if (!stream) co_return fail(stream.error());
  Result<void> written = co_await stream->write_shared(std::move(frame.head), std::move(frame.body), deadline);
  if (!written) {
    stream->abandon();
    co_return fail(exchange_error(written.error(), to, Errc::communications_send));
  }
  co_return std::move(stream);
}

/// The frame that answers `frame`.
io::Task<Result<std::string>> answer_to(io::Loop& loop, Address to, SharedFrame frame, CallOptions options,
                                        io::Deadline deadline) {
  FLURM_AWAIT(io::Stream stream, connect_and_send(loop, to, std::move(frame), deadline, options));
  const PendingCall pending(to, stream);
  std::string buffer;
  Result<std::string> answer = co_await read_frame(stream, buffer, options.frame_bytes_max, deadline);
  if (!answer && pending.is_abandoned()) co_return fail(pending.error());
  if (!answer) {
    stream.abandon();  // a request that is given up must not arrive after its repetition
    co_return fail(exchange_error(answer.error(), to, Errc::communications_receive));
  }
  co_return answer;
}

io::Task<Result<Response>> exchange(io::Loop& loop, const auth::Authenticator& authenticator, Address to, SharedFrame frame,
                                    CallOptions options, io::Deadline deadline, bool for_another) {
  Result<std::string> answer = co_await answer_to(loop, to, std::move(frame), std::move(options), deadline);
  if (!answer) co_return fail(answer.error());
  auto opening = io::on_worker(loop, [bytes = std::move(*answer), &authenticator, for_another]() mutable {
    return open_frame(std::move(bytes), authenticator,
                      {.accept_replayed = true, .is_answer = true, .for_another = for_another});
  });
  std::expected<Message, Refusal> message = co_await opening;
  if (!message) {
    Error& error = message.error().error;
    if (error.code == Errc::corrupt) error.code = Errc::communications_receive;
    co_return fail(error.code, "{}: {}", to.text(), error.text);
  }
  co_return std::move(*message);
}

wire::Header request_header(wire::MsgType type, std::uint16_t version, wire::Forward forward) {
  wire::Header header;
  header.version = version;
  header.msg_type = type;
  header.forward = std::move(forward);
  return header;
}

io::Task<Result<Response>> call_task(io::Loop& loop, const auth::Authenticator& authenticator, Address to,
                                     wire::Header header, io::SharedBytes body, CallOptions options) {
  io::Deadline deadline = io::Deadline::in_ms(options.timeout_ms);
  auto sealing = seal(loop, authenticator, std::move(header), std::move(body), options.restrict_uid);
  Result<SharedFrame> frame = co_await sealing;
  if (!frame) co_return fail(frame.error());
  co_return co_await exchange(loop, authenticator, std::move(to), std::move(*frame), options, deadline, false);
}

enum class Until : std::uint8_t { sent, answered };

io::Task<Result<void>> send_task(io::Loop& loop, const auth::Authenticator& authenticator, Address to, wire::Header header,
                                 std::string body, CallOptions options, Until until) {
  io::Deadline deadline = io::Deadline::in_ms(options.timeout_ms);
  auto sealing = seal(loop, authenticator, std::move(header), io::share(std::move(body)), options.restrict_uid);
  Result<SharedFrame> frame = co_await sealing;
  if (!frame) co_return fail(frame.error());
  if (until == Until::answered) {
    auto asking = answer_to(loop, std::move(to), std::move(*frame), std::move(options), deadline);
    const Result<std::string> answer = co_await asking;
    co_return answer ? Result<void>{} : fail(answer.error());
  }
  FLURM_AWAIT_VOID(connect_and_send(loop, std::move(to), std::move(*frame), deadline, options));
  co_return Result<void>{};
}

}  // namespace

io::Task<Result<Response>> Client::call(Address to, wire::MsgType type, io::SharedBytes body, std::uint16_t version,
                                        CallOptions options) {
  wire::Header header = request_header(type, version, std::move(options.forward));
  FLURM_TRACE("rpc.call", {"type", type_text(type)}, {"to", to.text()}, {"bytes", body->size()});
  return call_task(loop_, authenticator_, std::move(to), std::move(header), std::move(body), std::move(options));
}

io::Task<Result<void>> Client::send_only(Address to, wire::MsgType type, std::string body, std::uint16_t version,
                                         CallOptions options) {
  wire::Header header = request_header(type, version, std::move(options.forward));
  FLURM_TRACE("rpc.call", {"type", type_text(type)}, {"to", to.text()}, {"bytes", body.size()});
  return send_task(loop_, authenticator_, std::move(to), std::move(header), std::move(body), std::move(options), Until::sent);
}

io::Task<Result<void>> Client::notify(Address to, wire::MsgType type, std::string body, std::uint16_t version,
                                      CallOptions options) {
  wire::Header header = request_header(type, version, std::move(options.forward));
  FLURM_TRACE("rpc.call", {"type", type_text(type)}, {"to", to.text()}, {"bytes", body.size()});
  return send_task(loop_, authenticator_, std::move(to), std::move(header), std::move(body), std::move(options), Until::answered);
}

io::Task<Result<Response>> Client::call_frame(Address to, std::string head, io::SharedBytes body, CallOptions options) {
  const auto deadline = io::Deadline::in_ms(options.timeout_ms);
  return exchange(loop_, authenticator_, std::move(to), {std::move(head), std::move(body)}, std::move(options), deadline,
                  true);
}

}  // namespace flurm::rpc

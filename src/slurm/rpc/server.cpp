// rpc/server.cpp — the life of a connection.
#include "rpc/server.hpp"

#include <poll.h>

#include <algorithm>
#include <list>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

#include "base/blocked.hpp"
#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "codec/unpack.hpp"
#include "http/local_client.hpp"
#include "io/cpus.hpp"
#include "io/event.hpp"
#include "io/gate.hpp"
#include "io/hangup.hpp"
#include "io/stream.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "rpc/forward.hpp"
#include "rpc/frames.hpp"
#include "rpc/oversized_submission.hpp"
#include "rpc/shared_lists.hpp"
#include "rpc/unclaimed.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/persist.hpp"

namespace flurm::rpc {
namespace {

struct Connection {
  explicit Connection(io::Stream the_stream) : stream(std::move(the_stream)), since_ms(io::monotonic_ms()) {}
  io::Stream stream;
  std::string buffer;  // read but not used yet
  std::uint64_t since_ms;
  bool waiting = true;  // for a request to arrive whole
  bool persistent = false;
};

/// What a handler expects to answer (Request::expect_answer), and the head of its frame with the credential.
struct ExpectedAnswer {
  wire::MsgType type;
  std::string body;
  io::OneShot<Result<std::string>> head;

  bool is(const Reply& reply) const {
    return reply.type == type && reply.body == body && reply.version == 0 && !reply.make_body && reply.ret_list.empty();
  }
};

wire::Header header_of(const Reply& reply, wire::Header header) {
  header.msg_type = reply.type;
  if (reply.version != 0) header.version = reply.version;
  return header;
}

io::Task<void> seal_expected(io::Loop& loop, const auth::Authenticator& authenticator, wire::Header header, uid_t to,
                             ExpectedAnswer expected) {
  header.msg_type = expected.type;
  auto sealing = io::on_worker(loop, [&] { return seal_head(std::move(header), expected.body, authenticator, to); });
  Result<std::string> head = co_await sealing;
  expected.head.set(std::move(head));
}

/// A sender that gives a request up resets the connection, and says it again, perhaps to another controller. Its kernel drops
/// what it has not sent; what ours had taken for a process that was stopped can still be read, minutes later.
bool is_given_up(const Connection& connection, const Request& request) {
  pollfd socket{connection.stream.fd(), 0, 0};
  if (needs_waiting_client(request.type()) ? !io::has_hung_up(connection.stream) : poll(&socket, 1, 0) <= 0)
    return false;
  log(Level::info, "rpc.given_up", {{"peer", request.peer}, {"type", type_text(request.type())}});
  return true;
}

/// Lists of one kind leave half of the CPUs to everything else.
io::FairGate::Widths places_for_lists() {
  const std::size_t all = std::clamp(io::usable_cpus() / 2, 1U, 8U);
  return {.each_user = (all + 1) / 2, .all = all};
}

/// The kernel takes all that a prompt client reads, so one write of a long list would hold the loop.
io::Task<Result<void>> write_in_slices(io::Loop& loop, io::Stream& stream, std::string head, io::SharedBytes body,
                                       io::Deadline deadline) {
  constexpr std::size_t kSliceBytes = 256 << 10;
  const auto slice = std::make_shared<std::string>();  // new memory for each would cost more than the copy
  Result<void> written;
  for (std::size_t at = 0; written && at < body->size(); at += kSliceBytes) {
    slice->assign(*body, at, kSliceBytes);
    auto writing = stream.write_shared(std::exchange(head, {}), slice, deadline);
    written = co_await writing;
    const io::Event resumed(loop);
    loop.defer([resumed] { resumed.set({}); });
    (void)co_await resumed.wait(io::Deadline::never());
  }
  loop.queue_work([unused = std::move(body)]() mutable { unused = nullptr; }, [] {});
  co_return written;
}

/// A connection must have been silent this long before another one may push it out.
constexpr std::uint64_t kSilentMs = 1000;
/// Bodies of persistent frames up to this size are unpacked on the loop: a hop to a worker costs more.
constexpr std::size_t kUnpackHere = 16 * 1024;
/// A list keeps its place while it is written, so that few are in memory at once; but no longer than this.
constexpr std::uint64_t kSlowReaderMs = 50;
/// Bodies up to this size are written at once.
constexpr std::size_t kWholeWriteMax = 1 << 20;

}  // namespace

struct Server::State : std::enable_shared_from_this<Server::State> {
  State(io::Loop& the_loop, const auth::Authenticator& the_authenticator, ServerOptions the_options, Handler the_handler)
      : loop(the_loop),
        authenticator(the_authenticator),
        options(std::move(the_options)),
        handler(std::move(the_handler)),
        crowded(loop, [this] { make_room(); }) {}

  void accept(io::Stream stream);
  bool make_room();
  void close_waiting(std::uint64_t silent_ms);
  void leave(std::list<Connection>::iterator at);
  io::Task<void> serve(std::shared_ptr<State> self, std::list<Connection>::iterator at);
  io::Task<void> serve_one(std::shared_ptr<State> self, std::list<Connection>::iterator at);
  io::Task<void> serve_page(std::shared_ptr<State> self, Connection& connection);
  io::Task<void> serve_persistent(std::shared_ptr<State> self, std::list<Connection>::iterator at, Request init);
  io::Task<Reply> handle(std::shared_ptr<State> self, Request request);
  /// Returns whether the response was written. `list` gives its body, if there is one; `slow_reader` is started when the
  /// writing begins.
  io::Task<bool> send(std::shared_ptr<State> self, Connection& connection, wire::Header header, Identity to,
                      bool by_token, Reply reply, SharedLists::Get list = nullptr, io::Timer* slow_reader = nullptr);
  io::Task<void> send_list(std::shared_ptr<State> self, Connection& connection, wire::MsgType asked, wire::Header header,
                           Identity to, bool by_token, Reply reply);
  io::Task<void> send_allocation(std::shared_ptr<State> self, Connection& connection, wire::Header header, Identity to,
                                 bool by_token, Reply reply);
  void refuse(const Connection& connection, const Error& error);
  io::FairGate& list_gate(wire::MsgType asked) {
    return list_gates.try_emplace(asked, loop, list_places).first->second;
  }
  bool is_prepared(wire::MsgType type) const {
    return options.prepare && (options.prepared.empty() || std::ranges::count(options.prepared, type) != 0);
  }

  io::Loop& loop;
  const auth::Authenticator& authenticator;
  ServerOptions options;
  Handler handler;
  std::vector<std::unique_ptr<io::Listener>> listeners;
  std::list<Connection> connections;  // longest silent first
  const io::FairGate::Widths list_places = places_for_lists();
  std::map<wire::MsgType, io::FairGate> list_gates;  // by request, so that no kind of list waits for another
  std::map<wire::MsgType, SharedLists> shared_lists;
  io::FairGate pages{loop, {.each_user = 1, .all = 8}};  // paths take turns, since the client is not known yet
  io::Timer crowded;                  // runs while paused: young connections get old enough to be closed
  Stats stats;
  bool draining = false;
  bool abandoned = false;        // the Server is gone, and what its handler uses perhaps too
  std::vector<io::Event> empty;  // set when the last connection left, for each finish() that waits
};

void Server::State::accept(io::Stream stream) {
  ++stats.accepted;
  FLURM_TRACE("rpc.accepted", {"peer", stream.peer()}, {"others", connections.size()});
  auto at = connections.emplace(connections.end(), std::move(stream));
  if (connections.size() >= options.connections_max && !make_room() && !listeners.empty()) {
    for (const auto& listener : listeners) listener->pause();
    crowded.start(kSilentMs, kSilentMs);
  }
  io::spawn(serve(shared_from_this(), at));
}

/// Closes the connection that has been silent longest, unless all are busy or young.
bool Server::State::make_room() {
  std::uint64_t now = io::monotonic_ms();
  for (Connection& connection : connections) {
    if (now - connection.since_ms < kSilentMs) return false;
    if (!connection.waiting || !connection.stream.is_open()) continue;
    ++stats.evicted;
    log(Level::warn, "rpc.evict", {{"peer", connection.stream.peer()}, {"connections", connections.size()}});
    connection.stream.close();
    return true;
  }
  return false;
}

/// Closes those without a request that have been silent for so long; persistent ones at once, for they are daemons',
/// which connect again and repeat what was not answered.
void Server::State::close_waiting(std::uint64_t silent_ms) {
  const std::uint64_t now = io::monotonic_ms();
  for (Connection& connection : connections)
    if (connection.waiting && (connection.persistent || now - connection.since_ms >= silent_ms))
      connection.stream.close();
}

void Server::State::leave(std::list<Connection>::iterator at) {
  connections.erase(at);
  if (!listeners.empty() && connections.size() < options.connections_max) {
    crowded.stop();
    for (const auto& listener : listeners) listener->resume();
  }
  if (!connections.empty()) return;
  for (const io::Event& waiting : std::exchange(empty, {})) waiting.set({});
}

void Server::State::refuse(const Connection& connection, const Error& error) {
  ++stats.refused;
  log(Level::error, "rpc.refuse",
      {{"peer", connection.stream.peer()}, {"reason", errc_name(error.code)}, {"detail", error.text}});
}

io::Task<void> Server::State::serve(std::shared_ptr<State> self, std::list<Connection>::iterator at) {
  io::Task<void> one = serve_one(self, at);
  co_await one;
  leave(at);
}

io::Task<void> Server::State::serve_page(std::shared_ptr<State>, Connection& connection) {
  auto reading = read_web_request(connection.stream, connection.buffer, io::Deadline::in_ms(options.request_timeout_ms));
  connection.waiting = true;  // a request that does not end gives way like a silent connection
  Result<http::Request> request = co_await reading;
  connection.waiting = false;
  if (!request) {
    refuse(connection, request.error());
    co_return;
  }
  FLURM_TRACE("rpc.page", {"peer", connection.stream.peer()}, {"path", request->path});
  MakePage make = options.page(request->path);
  if (options.api && request->path.starts_with("/api/")) {
    request->local = http::local_client_of(connection.stream.fd());
    auto asking = options.api(*request, connection.stream.peer());
    WebPage page = co_await asking;
    make = [page = std::move(page)](const http::Request&) { return page; };
  }
  const auto path = static_cast<std::uint32_t>(std::hash<std::string>()(request->path));
  auto making = pages.on_worker(path, [page = std::move(make), asked = std::move(*request)] {
    const Blocked apart;  // metrics take as long as the queue is
    return web_answer(page(asked));
  });
  std::string answer = co_await making;
  if (abandoned) co_return;
  (void)co_await connection.stream.write_all(std::move(answer), io::Deadline::in_ms(options.reply_timeout_ms));
}

io::Task<void> Server::State::serve_one(std::shared_ptr<State> self, std::list<Connection>::iterator at) {
  Connection& connection = *at;
  auto reading = read_frame(connection.stream, connection.buffer, options.frame_bytes_max,
                            io::Deadline::in_ms(options.request_timeout_ms));
  Result<std::string> frame = co_await reading;
  connection.waiting = false;
  const bool speaks_http = options.page && !(options.refuses_http && options.refuses_http());
  if (!frame && speaks_http && is_web_request(connection.buffer)) {
    co_await serve_page(self, connection);
    co_return;
  }
  if (!frame) {
    bool silent = connection.buffer.empty();
    if (frame.error().code == Errc::timed_out) ++stats.timed_out;
    if (silent) {
      log(Level::debug, "rpc.silent", {{"peer", connection.stream.peer()}, {"reason", frame.error().text}});
    } else {
      refuse(connection, frame.error());
    }
    if (frame.error().code != Errc::protocol_insane_length) co_return;
    connection.waiting = true;  // it gives way like a silent connection
    auto refusing = refuse_oversized_submission(connection.stream, connection.buffer, options.frame_bytes_max,
                                                io::Deadline::in_ms(options.request_timeout_ms));
    co_await refusing;
    connection.waiting = false;
    co_return;
  }

  auto opening = io::on_worker(loop, [this, bytes = std::move(*frame), peer = connection.stream.peer()]() mutable {
    std::expected<Request, Refusal> request;
    auto message = open_frame(std::move(bytes), authenticator, {options.accept_replayed, false});
    if (!message) {
      request = std::unexpected(std::move(message.error()));
      return request;
    }
    static_cast<Message&>(*request) = std::move(*message);
    request->peer = std::move(peer);
    if (is_prepared(request->type())) options.prepare(*request);
    return request;
  });
  std::expected<Request, Refusal> request = co_await opening;
  if (abandoned) co_return;
  if (!request) {
    refuse(connection, request.error().error);
    if (!request.error().answer.empty()) {
      (void)co_await connection.stream.write_all(std::move(request.error().answer), io::Deadline::in_ms(1000));
    }
    co_return;
  }
  if (is_given_up(connection, *request)) co_return;
  if (request->type() == wire::MsgType::REQUEST_PERSIST_INIT) {
    co_await serve_persistent(self, at, std::move(*request));
    co_return;
  }
  wire::Header header = wire::reply_header(request->header, {});
  Identity identity = request->identity;
  const bool by_token = request->auth && request->auth->plugin_id == wire::AuthSection::jwt;
  const auto expected = std::make_shared<std::optional<ExpectedAnswer>>();
  if (header.version < wire::v23_02 && !by_token)
    request->expect_answer = [this, expected, header, to = identity.uid](Reply probable) {
      if (*expected) return;
      *expected = {probable.type, std::move(probable.body), io::OneShot<Result<std::string>>(loop)};
      io::spawn(seal_expected(loop, authenticator, header, to, **expected));
    };
  if (request->expect_answer && request->header.forward.cnt == 0)
    request->seal_answer = [this, &header, to = identity.uid](Reply& reply) {
      reply.head = seal_head(header_of(reply, header), reply.body, authenticator, to).value_or("");  // else send() tries
    };
  const wire::MsgType asked = request->type();
  Reply reply = co_await handle(self, std::move(*request));
  if (*expected) {
    auto sealing = (*expected)->head.wait(io::Deadline::never());  // also in vain: the server outlasts its work
    Result<Result<std::string>> head = co_await sealing;
    if (*head && (*expected)->is(reply)) reply.head = std::move(**head);
  }
  if (!reply.send) co_return;
  if (requests_allocation(asked)) {
    co_await send_allocation(self, connection, std::move(header), identity, by_token, std::move(reply));
    co_return;
  }
  if (reply.make_body) {
    co_await send_list(self, connection, asked, std::move(header), identity, by_token, std::move(reply));
    co_return;
  }
  (void)co_await send(self, connection, std::move(header), identity, by_token, std::move(reply));
}

io::Task<void> Server::State::send_list(std::shared_ptr<State> self, Connection& connection, wire::MsgType asked,
                                        wire::Header header, Identity to, bool by_token, Reply reply) {
  io::FairGate& gate = list_gate(asked);
  if (gate.count(to.uid) > options.connections_max / 4) {  // connections that wait here are not closed to make room
    log(Level::warn, "rpc.too_many_lists", {{"uid", to.uid}, {"type", type_text(asked)}});
    reply = Reply::rc(header.version >= wire::v23_02 ? Errc::rate_limited : Errc::eagain, header.version);
    (void)co_await send(self, connection, std::move(header), to, by_token, std::move(reply));
    co_return;
  }
  const std::string key = reply.list_key.empty() ? "" : fmt::format("{} {}", header.version, reply.list_key);
  SharedLists::Get list = shared_lists[asked].add(key, std::exchange(reply.make_body, nullptr));
  co_await gate.enter(to.uid);
  bool has_place = true;
  const auto give_way = [&] {
    if (std::exchange(has_place, false)) gate.leave(to.uid);
  };
  if (io::has_hung_up(connection.stream)) {  // a client that has timed out asks again
    log(Level::info, "rpc.given_up", {{"peer", connection.stream.peer()}, {"type", type_text(asked)}});
  } else {
    io::Timer slow_reader(loop, give_way);
    (void)co_await send(self, connection, std::move(header), to, by_token, std::move(reply), std::move(list),
                        &slow_reader);
  }
  give_way();
}

/// A client that does not get the response never learns its job's ID, so the job is released on its behalf.
io::Task<void> Server::State::send_allocation(std::shared_ptr<State> self, Connection& connection, wire::Header header,
                                              Identity to, bool by_token, Reply reply) {
  if (reply.make_body) {
    auto making = io::on_worker(loop, [make = std::exchange(reply.make_body, nullptr)]() mutable { return make(); });
    reply.body = co_await making;
  }
  const AllocationReply copy{reply.type, header_of(reply, header).version, reply.body, to, connection.stream.peer()};
  if (!io::has_hung_up(connection.stream)) {
    auto sending = send(self, connection, std::move(header), to, by_token, std::move(reply));
    if (const bool is_sent = co_await sending; is_sent) co_return;
  }
  const std::optional<Request> release = release_request(copy);
  if (!release || abandoned) co_return;
  log(Level::info, "rpc.allocation_unclaimed",
      {{"job_id", release->as<wire::CompleteJobAllocation>().step_id.job_id.v}, {"peer", copy.peer}});
  connection.stream.close();
  // The fault that made the client leave may still keep this controller out of service.
  constexpr unsigned kAttemptsMax = 600;
  const Reply out_of_service = Reply::rc(Errc::in_standby_use_backup, copy.version);
  for (unsigned attempt = 0; attempt < kAttemptsMax && !abandoned; ++attempt) {
    auto releasing = handler(*release_request(copy));
    const Reply result = co_await releasing;
    if (result.body != out_of_service.body || draining) co_return;
    co_await io::sleep(loop, 1000);
  }
}

namespace {

io::Task<void> forward_into(io::Task<std::vector<wire::RetEntry>> forwarding,
                            io::OneShot<std::vector<wire::RetEntry>> out) {
  std::vector<wire::RetEntry> entries = co_await forwarding;
  out.set(std::move(entries));
}

}  // namespace

io::Task<Reply> Server::State::handle(std::shared_ptr<State>, Request request) {
  wire::MsgType type = request.type();
  uid_t uid = request.identity.uid;
  std::uint64_t begin_us = io::monotonic_us();
  trace_request(request, uid, request.peer);
  // Other nodes work while this one does.
  std::optional<io::OneShot<std::vector<wire::RetEntry>>> others;
  if (request.header.forward.cnt > 0) {
    if (!options.forwarder) co_return Reply::rc(Errc::not_supported, request.version());
    others.emplace(loop);
    io::spawn(forward_into(options.forwarder->forward(request), *others));
  }
  auto handling = handler(std::move(request));
  Reply reply = co_await handling;
  if (others) {
    Result<std::vector<wire::RetEntry>> entries = co_await others->wait(io::Deadline::never());
    reply.ret_list = std::move(*entries);
  }
  FLURM_TRACE("rpc.handled", {"type", type_text(type)}, {"answer", reply.send ? type_text(reply.type) : "none"},
              {"took_us", io::monotonic_us() - begin_us});
  stats.add(type, uid, io::monotonic_us() - begin_us);
  co_return reply;
}

io::Task<bool> Server::State::send(std::shared_ptr<State>, Connection& connection, wire::Header header, Identity to,
                                   bool by_token, Reply reply, SharedLists::Get list, io::Timer* slow_reader) {
  header = header_of(reply, std::move(header));
  header.ret_list = std::move(reply.ret_list);
  const bool credential = reply.credential || header.version < wire::v23_02;
  std::string head;  // a long body is not copied behind it
  io::SharedBytes body = io::share(std::move(reply.body));
  if (!reply.head.empty() && !list && body->size() <= options.answer_bytes_max) {
    head = std::move(reply.head);
  } else if (credential || list) {
    auto making = io::on_worker(loop, [&]() -> Result<std::string> {
      std::optional<Blocked> apart;  // a list takes no place of the workers that check credentials
      if (list) {
        apart.emplace();
        // What it holds may be a whole queue that nobody else holds any more, and is freed here as well.
        body = std::exchange(list, nullptr)();
      }
      if (body->size() > options.answer_bytes_max) {
        log(Level::warn, "rpc.answer_too_large",
            {{"uid", to.uid}, {"type", type_text(header.msg_type)}, {"bytes", body->size()}});
        Reply refusal = Reply::rc(Errc::result_too_large, header.version);
        header.msg_type = refusal.type;
        body = io::share(std::move(refusal.body));
      }
      if (!credential) return wire::frame_head(std::move(header), std::nullopt, body->size());
      if (!by_token) return seal_head(std::move(header), *body, authenticator, to.uid);
      // Such a client has no key to check anything with, and reads no section of another kind.
      const wire::AuthSection blank{.plugin_id = wire::AuthSection::jwt, .credential = {}, .user_name = {}};
      return wire::frame_head(std::move(header), blank, body->size());
    });
    Result<std::string> made = co_await making;
    if (!made) {
      log(Level::error, "rpc.answer", {{"peer", connection.stream.peer()}, {"error", made.error().text}});
      co_return false;
    }
    head = std::move(*made);
  } else {
    head = wire::frame_head(std::move(header), std::nullopt, body->size());
  }
  if (slow_reader) slow_reader->start(kSlowReaderMs);
  const auto deadline = io::Deadline::in_ms(options.reply_timeout_ms);
  auto writing = body->size() <= kWholeWriteMax
                     ? connection.stream.write_shared(std::move(head), std::move(body), deadline)
                     : write_in_slices(loop, connection.stream, std::move(head), std::move(body), deadline);
  Result<void> written = co_await writing;
  if (!written) log(Level::verbose, "rpc.answer", {{"error", written.error().text}});
  co_return written.has_value();
}

io::Task<void> Server::State::serve_persistent(std::shared_ptr<State> self, std::list<Connection>::iterator at,
                                               Request init) {
  Connection& connection = *at;
  const auto& wish = init.as<wire::PersistInit>();
  std::uint16_t version = std::min(wish.version, wire::kProvisionalRelease.protocol);
  const std::string sibling = wish.persist_type == wire::persist_fed ? wish.cluster_name : "";
  wire::PersistRc answer;
  answer.ret_info = version;
  if (!wire::supported(version)) {
    answer.rc = static_cast<std::uint32_t>(Errc::protocol_version);
    answer.comment = "protocol version not supported";
  } else if (wish.persist_type == wire::persist_fed && options.keeps_sibling) {
    init.sibling = sibling;
    const Reply reply = co_await handle(self, init);
    const Errc code = codec::unpack<Errc>(reply.body, version).value_or(Errc::error);
    answer.rc = static_cast<std::uint32_t>(code);
    if (code != Errc::success) answer.comment = errc_text(code);
  } else if (wish.persist_type == wire::persist_fed) {
    // A sibling whose connection is accepted starts no job until it has been sent a list of jobs, which nobody here would.
    answer.rc = static_cast<std::uint32_t>(Errc::error);
    answer.comment = "this cluster does not support federations";
  }
  std::string opened = bare_frame(wire::MsgType::PERSIST_RC, codec::pack(answer, init.version()));
  auto greeting = connection.stream.write_all(std::move(opened), io::Deadline::in_ms(options.reply_timeout_ms));
  Result<void> greeted = co_await greeting;
  if (!greeted || answer.rc != 0) co_return;
  connection.stream.keep_alive();
  connection.persistent = true;

  while (!draining) {
    auto deadline =
        options.persistent_idle_ms ? io::Deadline::in_ms(options.persistent_idle_ms) : io::Deadline::never();
    if (!sibling.empty()) deadline = io::Deadline::in_ms(1000);
    // Between requests it may be closed in favour of others, and its place among them is that of its last request.
    connection.waiting = true;
    connection.since_ms = io::monotonic_ms();
    connections.splice(connections.end(), connections, at);
    auto reading = read_frame(connection.stream, connection.buffer, options.frame_bytes_max, deadline);
    Result<std::string> frame = co_await reading;
    connection.waiting = false;
    if (!sibling.empty() && (abandoned || !options.keeps_sibling(sibling))) co_return;
    if (!sibling.empty() && !frame && frame.error().code == Errc::timed_out) continue;
    if (!frame) {
      if (!connection.buffer.empty()) refuse(connection, frame.error());
      co_return;
    }
    const bool needs_worker = frame->size() > kUnpackHere || is_prepared(bare_frame_type(*frame));
    auto open = [this, bytes = std::move(*frame), version, identity = init.identity, peer = init.peer]() mutable {
      Result<Request> request;
      Result<Message> message = open_bare_frame(std::move(bytes), version);
      if (!message) {
        request = fail(message.error());
        return request;
      }
      static_cast<Message&>(*request) = std::move(*message);
      request->identity = identity;
      request->authenticated = true;
      request->peer = std::move(peer);
      request->persistent = true;
      if (is_prepared(request->type())) options.prepare(*request);
      return request;
    };
    Result<Request> request;
    if (!needs_worker) {
      request = open();
    } else {
      request = co_await io::on_worker(loop, std::move(open));
    }
    if (abandoned) co_return;
    if (!request) {
      refuse(connection, request.error());
      co_return;
    }
    if (is_given_up(connection, *request)) co_return;
    request->sibling = sibling;
    const wire::MsgType asked = request->type();
    Reply reply = co_await handle(self, std::move(*request));
    if (!reply.send) reply = Reply::rc(options.unanswered, version);
    if (reply.make_body) {
      auto making = list_gate(asked).on_worker(init.identity.uid, [make = std::move(reply.make_body)]() mutable {
        const Blocked apart;
        return std::exchange(make, nullptr)();
      });
      reply.body = co_await making;
    }
    auto writing = write_bare_frame(connection.stream, reply.type, io::share(std::move(reply.body)),
                                    io::Deadline::in_ms(options.reply_timeout_ms));
    Result<void> written = co_await writing;
    if (!written) co_return;
  }
}

Result<std::unique_ptr<Server>> Server::listen(io::Loop& loop, const auth::Authenticator& authenticator, ServerOptions options,
                                               Handler handler) {
  auto state = std::make_shared<State>(loop, authenticator, std::move(options), std::move(handler));
  std::vector<std::uint16_t> ports(state->options.port_count);
  std::iota(ports.begin(), ports.end(), state->options.port);
  auto server = std::make_unique<Server>(std::move(state));
  FLURM_TRY_VOID(server->listen_on(ports));
  return server;
}

Result<void> Server::listen_on(const std::vector<std::uint16_t>& ports) {
  auto unwanted = std::exchange(state_->listeners, {});  // closed last: a listener that closes still calls accept()
  for (auto& each : unwanted)
    if (std::ranges::count(ports, each->port()) != 0) state_->listeners.push_back(std::move(each));
  Result<void> all;
  for (const std::uint16_t port : ports) {
    if (std::ranges::count(state_->listeners, port, &io::Listener::port) != 0) continue;
    auto listener = io::Listener::tcp(state_->loop, state_->options.host, port, [weak = std::weak_ptr(state_)](io::Stream stream) {
      if (auto strong = weak.lock()) strong->accept(std::move(stream));
    });
    if (listener)
      state_->listeners.push_back(std::move(*listener));
    else if (all)
      all = fail(listener.error());
  }
  return all;
}

Server::~Server() {
  state_->draining = state_->abandoned = true;
  (void)std::exchange(state_->listeners, {});
  for (Connection& connection : state_->connections) connection.stream.close();
}

std::uint16_t Server::port() const { return state_->listeners.empty() ? 0 : state_->listeners.front()->port(); }
const Stats& Server::stats() const { return state_->stats; }
void Server::reset_stats() { state_->stats = {}; }
std::size_t Server::connections() const { return state_->connections.size(); }

io::Task<void> Server::finish(std::uint64_t ms) {
  std::shared_ptr<State> state = state_;
  state->draining = true;
  (void)std::exchange(state->listeners, {});  // not clear(): a listener that closes still calls accept()
  const io::Deadline deadline = io::Deadline::in_ms(ms);
  // Who connected a moment ago is about to say what he wants.
  for (std::uint64_t silent_ms = kSilentMs; !state->connections.empty(); silent_ms = 0) {
    state->close_waiting(silent_ms);
    const io::Event empty = state->empty.emplace_back(state->loop);
    auto waiting = empty.wait(silent_ms ? io::Deadline::in_ms(std::min(kSilentMs, deadline.left_ms())) : deadline);
    const auto ended = co_await waiting;
    if (!ended && deadline.left_ms() == 0) break;
  }
}

}  // namespace flurm::rpc

// dbd/server.cpp — the life of a connection, and messages to controllers.
#include "dbd/server.hpp"

#include <algorithm>

#include "base/blocked.hpp"
#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "dbd/common/select.hpp"
#include "dbd/modify/publish.hpp"
#include "io/event.hpp"
#include "io/worker.hpp"
#include "rpc/frames.hpp"
#include "wire/msg/persist.hpp"

namespace flurm::dbd {

namespace {

/// A first message arrives soon; what follows may take its time: sacctmgr waits for people.
constexpr std::uint64_t kGreetingMs = 10'000, kReplyMs = 60'000, kUpdateMs = 10'000;
constexpr std::uint32_t kFirstFrameMax = 64 * 1024, kUsersFrameMax = 64u << 20, kFrameMax = 1u << 30;
/// When all places are taken, a connection may be closed that has been silent for kIdleMs or open for kTurnMs.
constexpr std::uint64_t kIdleMs = 500, kTurnMs = 5'000, kCrowdedLookMs = 100;
/// Of one controller that does not answer. Beyond, the oldest are dropped: it asks for everything when it comes back.
constexpr std::size_t kOutboxMax = 1000;
/// Of one connection, and more than a command has. Whoever sends quick requests without a pause must not keep the loop.
constexpr unsigned kOnLoopMax = 8;

/// What the sender of a first frame is told if its token is refused; empty where it has none. Without an answer sacct of
/// 22.05 would print no jobs and end with 0.
std::string refusal_of_token(const std::string& frame) {
  const Result<wire::Frame> parts = wire::split_frame(frame);
  if (!parts || !parts->auth || parts->auth->plugin_id != wire::AuthSection::jwt) return "";
  wire::PersistRc answer;
  answer.rc = static_cast<std::uint32_t>(Errc::protocol_authentication);
  answer.comment = "token rejected; see the flurmdbd log for the reason";
  answer.ret_info = parts->header.version;
  return rpc::bare_frame(wire::MsgType::PERSIST_RC, codec::pack(answer, parts->header.version));
}

std::string refusal_of_version() {
  wire::PersistRc answer;
  answer.rc = static_cast<std::uint32_t>(Errc::protocol_version);
  answer.ret_info = wire::kProvisionalRelease.protocol;
  answer.comment = fmt::format("this flurmdbd supports Slurm up to {}", wire::release_name(answer.ret_info));
  return rpc::bare_frame(wire::MsgType::PERSIST_RC, codec::pack(answer, answer.ret_info));
}

}  // namespace

Result<std::unique_ptr<Server>> Server::listen(io::Loop& loop, const auth::Authenticator& authenticator, auth::Users& users,
                                               Common& common, Options options) {
  std::unique_ptr<Server> server(new Server(loop, authenticator, users, common, std::move(options)));
  Server* self = server.get();
  FLURM_TRY(server->listener_,
            io::Listener::tcp(loop, self->options_.host, self->options_.port,
                              [self](io::Stream stream) { self->accept(std::move(stream)); }));
  return server;
}

Server::Server(io::Loop& loop, const auth::Authenticator& authenticator, auth::Users& users, Common& common, Options options)
    : loop_(loop), authenticator_(authenticator), users_(users), common_(common), options_(std::move(options)), client_(loop, authenticator) {}

Server::~Server() = default;

void Server::accept(io::Stream stream) {
  FLURM_TRACE("rpc.accepted", {"peer", stream.peer()}, {"others", connections_.size()});
  const Place at = connections_.emplace(connections_.end(), std::move(stream));
  if (listener_ && connections_.size() >= options_.connections_max) {
    listener_->pause();
    crowded_.start(kCrowdedLookMs, kCrowdedLookMs);
    make_room();
  }
  io::spawn(serve(at));
}

/// Closes the longest silent connection of the user who has most; those without a credential count as one user. Silence
/// alone would pick the wrong one: sacctmgr is silent while it asks whether to commit, and a controller when no job runs.
void Server::make_room() {
  std::map<std::optional<std::uint32_t>, std::size_t> held;
  std::size_t most = 0;
  for (const Connection& each : connections_) {
    if (!each.stream.is_open()) return;  // its place is about to be free
    if (!each.of_controller) most = std::max(most, ++held[each.uid]);
  }
  const std::uint64_t now = io::monotonic_ms();
  Connection* chosen = nullptr;
  for (Connection& each : connections_) {
    if (each.of_controller || each.working || held[each.uid] < most) continue;
    if (now - each.heard_ms < kIdleMs && now - each.opened_ms < kTurnMs) continue;
    if (!chosen || each.heard_ms < chosen->heard_ms) chosen = &each;
  }
  if (!chosen) return;
  log(Level::warn, "dbd.evict",
      {{"peer", chosen->stream.peer()},
       {"uid", chosen->uid ? std::to_string(*chosen->uid) : "unknown"},
       {"connections", most}});
  chosen->stream.close();
}

void Server::leave(Place at) {
  connections_.erase(at);
  crowded_.stop();
  if (listener_ && connections_.size() < options_.connections_max) listener_->resume();
  if (connections_.empty() && empty_) empty_->set({});
}

io::Task<void> Server::stop() {
  stopping_ = true;
  listener_.reset();
  for (Connection& each : connections_)
    if (!each.busy) each.stream.close();
  if (connections_.empty()) co_return;
  empty_.emplace(loop_);
  io::Event empty = *empty_;
  auto waiting = empty.wait(io::Deadline::in_ms(kReplyMs));
  (void)co_await waiting;
}

/// Reads the first message, which alone has a credential, and makes the session.
io::Task<Result<void>> Server::greet(Place at) {
  Connection& connection = *at;
  connection.stream.keep_alive();  // while the peer waits for its credential
  auto reading =
      rpc::read_frame(connection.stream, connection.buffer, kFirstFrameMax, io::Deadline::in_ms(kGreetingMs));
  Result<std::string> frame = co_await reading;
  if (!frame) co_return fail(frame.error());
  connection.busy = connection.working = true;
  std::string refusal = wire::is_of_later_release(*frame) ? refusal_of_version() : refusal_of_token(*frame);
  struct Opened {
    rpc::Message message;
    Actor actor;
  };
  auto opening = io::on_worker(loop_, [this, bytes = std::move(*frame)]() mutable -> Result<Opened> {
    auto message = rpc::open_frame(std::move(bytes), authenticator_, {});
    if (!message) return fail(message.error().error);
    if (message->type() != wire::MsgType::REQUEST_PERSIST_INIT || !message->message)
      return fail(Errc::unexpected_msg, "expected REQUEST_PERSIST_INIT as the first message, got {}",
                  rpc::type_text(message->type()));
    Opened opened{std::move(*message), {}};
    opened.actor.uid = opened.message.identity.uid;
    opened.actor.super = opened.actor.uid == 0 || opened.actor.uid == options_.slurm_uid;
    const auto user = users_.by_uid(opened.actor.uid);
    opened.actor.name = user ? user->name : std::to_string(opened.actor.uid);
    return opened;
  });
  Result<Opened> opened = co_await opening;
  connection.working = false;
  connection.heard_ms = io::monotonic_ms();
  if (!opened && !refusal.empty()) {
    auto telling = connection.stream.write_all(std::move(refusal), io::Deadline::in_ms(kGreetingMs));
    (void)co_await telling;
  }
  if (!opened) co_return fail(opened.error());
  const auto& wish = opened->message.as<wire::PersistInit>();
  connection.uid = opened->actor.uid;
  connection.of_controller = opened->actor.super && wish.port != 0;
  connection.frame_bytes_max = opened->actor.super ? kFrameMax : kUsersFrameMax;
  const std::uint16_t version = std::min(wish.version, wire::kProvisionalRelease.protocol);
  wire::PersistRc answer;
  answer.ret_info = version;
  answer.flags = connection_flags(common_.settings.now()->conf);
  if (!wire::supported(version)) {
    answer.rc = static_cast<std::uint32_t>(Errc::protocol_version);
    answer.comment = "protocol version not supported";
  } else {
    opened->actor.version = version;
    connection.session = std::make_unique<Session>(common_, opened->actor, wish.cluster_name, version,
                                                   connection.stream.peer_host(), wish.port);
  }
  auto greeting = connection.stream.write_all(
      rpc::bare_frame(wire::MsgType::PERSIST_RC, codec::pack(answer, opened->message.version())),
      io::Deadline::in_ms(kReplyMs));
  Result<void> greeted = co_await greeting;
  connection.busy = false;
  if (!connection.session) co_return fail(Errc::protocol_version, "unsupported protocol version {:#06x}", wish.version);
  co_return greeted;
}

io::Task<void> Server::serve(Place at) {
  auto greeting = greet(at);
  Result<void> greeted = co_await greeting;
  if (!greeted) {
    log(Level::error, "dbd.refuse", {{"peer", at->stream.peer()}, {"error", greeted.error().text}});
  } else {
    auto serving = serve_requests(at);
    co_await serving;
  }
  if (at->session) {
    auto ending = io::on_worker(loop_, [session = at->session.get()] {
      const Blocked blocked;
      session->end();
    });
    co_await ending;
  }
  leave(at);
}

io::Task<Result<Session::Answer>> Server::answer_in_turn(Connection& connection, std::string frame) {
  const bool on_loop = connection.answered_on_loop < kOnLoopMax && connection.session->is_quick(frame);
  auto answer = [session = connection.session.get(), bytes = std::move(frame)]() mutable -> Result<Session::Answer> {
    FLURM_TRY(rpc::Message message, rpc::open_bare_frame(std::move(bytes), session->version()));
    return session->answer(message);
  };
  if (on_loop) {
    ++connection.answered_on_loop;
    co_return answer();
  }
  if (connection.of_controller) {
    auto working = io::on_worker(loop_, [&answer] {
      const Blocked blocked;  // while the database hangs, controllers time out and connect again
      return answer();
    });
    co_return co_await working;
  }
  // Connections that wait here are not closed to make room.
  const std::size_t most = options_.connections_max / 2;
  if (requests_.count(*connection.uid) >= most)
    co_return fail(Errc::eagain, "too many pending requests ({}) from uid {}", most, *connection.uid);
  auto working = requests_.on_worker(*connection.uid, std::move(answer));
  co_return co_await working;
}

io::Task<void> Server::serve_requests(Place at) {
  Connection& connection = *at;
  while (!stopping_) {
    auto reading = rpc::read_frame(connection.stream, connection.buffer, connection.frame_bytes_max, io::Deadline::never());
    Result<std::string> frame = co_await reading;
    if (!frame) {
      if (!connection.buffer.empty())
        log(Level::error, "dbd.refuse", {{"peer", connection.stream.peer()}, {"error", frame.error().text}});
      co_return;
    }
    connection.busy = connection.working = true;
    auto working = answer_in_turn(connection, std::move(*frame));
    Result<Session::Answer> answer = co_await working;
    connection.working = false;
    connection.heard_ms = io::monotonic_ms();
    if (!answer) {
      log(Level::error, "dbd.refuse", {{"peer", connection.stream.peer()}, {"error", answer.error().text}});
      co_return;
    }
    if (!answer->send) co_return;
    auto writing = rpc::write_bare_frame(connection.stream, answer->type, io::share(std::move(answer->body)),
                                         io::Deadline::in_ms(kReplyMs));
    Result<void> written = co_await writing;
    connection.busy = false;
    if (!written || answer->close) co_return;
  }
}

void Server::publish(const acct::Books& before, const acct::Books& now) {
  for (const auto& [name, cluster] : now.clusters.rows()) {
    if (cluster->deleted || cluster->control_port == 0 || !wire::supported(cluster->rpc_version)) continue;
    if (is_external(cluster->flags)) continue;
    const wire::AccountingUpdate update = updates(before, now, name, cluster->rpc_version);
    if (update.update_list.empty()) continue;
    if (log_enabled(Level::debug2)) {
      const wire::MessageInfo* info = wire::find_message(wire::MsgType::ACCOUNTING_UPDATE_MSG);
      log(Level::debug2, "dbd.news", {{"cluster", name}, {"news", info->dump(&update, cluster->rpc_version)}});
    }
    loop_.post([this, name, to = rpc::Address{cluster->control_host, static_cast<std::uint16_t>(cluster->control_port)},
                version = cluster->rpc_version, body = codec::pack(update, cluster->rpc_version)]() mutable {
      Outbox& out = outboxes_[name];
      out.to = std::move(to);
      out.version = version;
      out.waiting.push_back(std::move(body));
      if (out.waiting.size() > kOutboxMax) out.waiting.pop_front();
      if (!out.sending && !stopping_) io::spawn(send_updates(name));
    });
  }
}

io::Task<void> Server::send_updates(std::string cluster) {
  Outbox& out = outboxes_[cluster];
  out.sending = true;
  while (!out.waiting.empty() && !stopping_) {
    std::string body = std::move(out.waiting.front());
    out.waiting.pop_front();
    rpc::CallOptions options;
    options.timeout_ms = kUpdateMs;
    auto calling = client_.call(out.to, wire::MsgType::ACCOUNTING_UPDATE_MSG, std::move(body), out.version, options);
    Result<rpc::Response> response = co_await calling;
    if (!response)
      log(Level::warn, "dbd.not_told", {{"cluster", cluster}, {"error", response.error().text}});
    else
      log(Level::debug, "dbd.told", {{"cluster", cluster}});
  }
  out.sending = false;
}

}  // namespace flurm::dbd

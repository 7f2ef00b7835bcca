// dbd/server.hpp — the daemon's socket: who connects becomes a session; and what changed goes out to controllers.
#pragma once
#include <deque>
#include <list>
#include <map>
#include <memory>

#include "auth/authenticator.hpp"
#include "auth/users.hpp"
#include "dbd/session.hpp"
#include "io/event.hpp"
#include "io/gate.hpp"
#include "io/loop.hpp"
#include "io/stream.hpp"
#include "io/timer.hpp"
#include "rpc/client.hpp"
#include "wire/msg/accounting_update.hpp"

namespace flurm::dbd {

/// All members on the loop's thread, unless they say otherwise.
class Server {
 public:
  /// That the loop needs. Users' requests leave some of them to controllers and new connections.
  static constexpr unsigned kWorkers = 16;

  struct Options {
    std::string host;  ///< numeric address to listen on; empty: all
    std::uint16_t port = 0;
    std::uint32_t slurm_uid = 0;
    std::size_t connections_max = 1024;  ///< beyond: whoever has most loses one, and new ones wait for that
  };
  /// Errors: io (the port is taken). What it is given must outlive it; it must be stopped before the loop ends.
  static Result<std::unique_ptr<Server>> listen(io::Loop& loop, const auth::Authenticator& authenticator, auth::Users& users,
                                                Common& common, Options options);
  ~Server();

  /// Takes no more connections and ends those that are there; requests under way are finished.
  io::Task<void> stop();
  /// Tells the controllers what differs; any thread.
  void publish(const acct::Books& before, const acct::Books& now);

 private:
  struct Connection {
    explicit Connection(io::Stream the_stream) : stream(std::move(the_stream)) {}
    io::Stream stream;
    std::string buffer;
    std::unique_ptr<Session> session;
    bool busy = false;                 // a request is not answered yet
    bool working = false;              // a worker has that request, or it waits for one
    std::optional<std::uint32_t> uid;  // once the credential has been read
    bool of_controller = false;
    unsigned answered_on_loop = 0;
    std::uint32_t frame_bytes_max = 0;
    std::uint64_t opened_ms = io::monotonic_ms(), heard_ms = opened_ms;
  };
  using Place = std::list<Connection>::iterator;
  /// Updates that a controller has not got yet, in order.
  struct Outbox {
    std::deque<std::string> waiting;
    rpc::Address to;
    std::uint16_t version = 0;
    bool sending = false;
  };

  Server(io::Loop& loop, const auth::Authenticator& authenticator, auth::Users& users, Common& common, Options options);
  io::Task<void> serve(Place at);
  io::Task<void> serve_requests(Place at);
  /// Errors: corrupt, eagain (too many of the user's wait).
  io::Task<Result<Session::Answer>> answer_in_turn(Connection& connection, std::string frame);
  io::Task<Result<void>> greet(Place at);
  void accept(io::Stream stream);
  void make_room();
  void leave(Place at);
  io::Task<void> send_updates(std::string cluster);

  io::Loop& loop_;
  const auth::Authenticator& authenticator_;
  auth::Users& users_;
  Common& common_;
  Options options_;
  rpc::Client client_;
  std::unique_ptr<io::Listener> listener_;
  std::list<Connection> connections_;
  io::Timer crowded_{loop_, [this] { make_room(); }};  // runs while all places are taken
  io::FairGate requests_{loop_, {.each_user = 4, .all = kWorkers - 4}};  // a query may take minutes
  std::map<std::string, Outbox> outboxes_;
  bool stopping_ = false;
  std::optional<io::Event> empty_;  // set when the last connection has left
};

}  // namespace flurm::dbd

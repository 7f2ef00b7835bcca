// http/server.hpp — answers HTTP requests from the loop's thread.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "http/certificate.hpp"
#include "http/request.hpp"
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::http {

struct Response {
  int status = 200;
  std::string type = "application/json";
  std::string body;
  std::string headers = {};  ///< further ones, each with "\r\n" behind it
  /// Of an answer without a length: gives the next piece after `body`, or null at the end. It is asked only when the
  /// client has taken the last piece, and no more once the client has gone.
  std::function<io::Task<std::shared_ptr<const std::string>>()> more = {};
  /// Kept until the connection ends. The handler bounds the number of such answers, so `connections_max` leaves them out.
  std::shared_ptr<void> place = {};
};

/// Adds the Allow header that a 405 needs.
Response allowing(std::string_view method, Response response);

/// Answers one request; runs on the loop's thread.
using Handler = std::function<io::Task<Response>(Request)>;

struct Options {
  std::string host;                   ///< numeric address; empty: all addresses of IPv4
  std::uint16_t port = 0;             ///< 0: any free one
  std::size_t connections_max = 256;  ///< beyond: the oldest that waits for its client is closed
  std::uint64_t request_ms = 10'000;  ///< for a request to arrive whole; after that its client gets a 408
  std::size_t body_bytes_max = std::size_t{1} << 20;
  std::uint64_t answer_ms = 10'000;  ///< a handler that takes longer costs its client a 504
  std::shared_ptr<const Certificate> certificate = {};  ///< with one, the port serves HTTPS as well
};

/// One request a connection. No thread waits for a client, so a slow one delays nobody. Loop thread only.
class Server {
 public:
  /// Errors: io (the address cannot be had).
  static Result<std::unique_ptr<Server>> listen(io::Loop& loop, Options options, Handler handler);
  /// Ends all connections; requests that a handler has begun with get a 504, the others a 421: nothing came of them.
  ~Server();
  std::uint16_t port() const;

 private:
  struct State;
  explicit Server(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace flurm::http

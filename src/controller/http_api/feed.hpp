// http_api/feed.hpp — server-sent events: all jobs and nodes at first, then once a second what has changed.
#pragma once
#include <map>
#include <tuple>

#include "http_api/asked.hpp"
#include "http_api/worker.hpp"

namespace flurm::api {

/// Loop thread only; must outlive its streams.
class Feed {
 public:
  explicit Feed(ctld::Controller& controller) : controller_(controller), worker_(controller.loop, 10) {}
  /// The request's credential is looked at again each minute; the stream ends once it is refused.
  http::Response open(const Asked& asked);
  void stop() { worker_.stop(); }

 private:
  using Piece = std::shared_ptr<const std::string>;
  struct Stream;
  io::Task<Piece> next(std::shared_ptr<Stream> stream);
  /// On the worker.
  Piece advance(Stream& stream, ctld::Replica::Snapshot state);
  ctld::Replica::Snapshot published();

  ctld::Controller& controller_;
  std::weak_ptr<const State> published_;
  std::uint64_t published_ms_ = 0;
  // The worker's: events that lead to one state, by where they lead from, whether that was only its first jobs, for
  // whom, and whether with nodes.
  std::uint64_t made_for_ = 0;
  std::map<std::tuple<std::uint64_t, bool, std::string, bool>, Piece> made_;
  Worker worker_;
};

}  // namespace flurm::api

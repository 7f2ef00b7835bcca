// http/channel.hpp — a client's connection. It is encrypted if the client begins with a TLS handshake.
#pragma once
#include "http/certificate.hpp"
#include "io/gate.hpp"
#include "io/stream.hpp"

struct ssl_st;

namespace flurm::http {

/// Reads and writes are as those of io::Stream, but only one of either may be in progress.
class Channel {
 public:
  /// Without a context, a TLS client is disconnected. With one, `handshakes` must outlive the channel: it limits
  /// the workers that unauthenticated clients take from Slurm's requests.
  Channel(io::Loop& loop, io::Stream stream, TlsContext context = nullptr, io::Gate* handshakes = nullptr)
      : socket(std::move(stream)), loop_(loop), context_(std::move(context)), handshakes_(handshakes) {}

  io::Task<Result<std::size_t>> read_append(std::string& out, io::Deadline deadline);
  io::Task<Result<void>> write_all(std::string text, io::Deadline deadline);
  /// Sends as much of a short text as the kernel takes at once, and ends the output.
  void finish(std::string_view text = {});
  bool is_encrypted() const { return is_established_; }

  io::Stream socket;

 private:
  io::Task<Result<void>> shake_hands(std::string received, io::Deadline deadline);
  io::Task<Result<void>> receive_records(io::Deadline deadline);
  /// With whatever else OpenSSL has to send.
  std::string encrypt(std::string_view text);

  io::Loop& loop_;
  TlsContext context_;
  io::Gate* handshakes_;
  std::shared_ptr<ssl_st> ssl_;  ///< a worker may use it until is_established_
  bool has_begun_ = false, is_established_ = false;
};

}  // namespace flurm::http

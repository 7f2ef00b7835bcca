// stepd/connection.hpp — one daemon's connection to the supervisor: frames over a socket that never blocks us.
#pragma once
#include <poll.h>

#include <string_view>

#include "codec/pack.hpp"
#include "exec/fd.hpp"
#include "exec/step_messages.hpp"
#include "stepd/send_queue.hpp"

namespace flurm::stepd {

class Connection {
 public:
  /// version: of the frames, kStepProtocol or an older one.
  explicit Connection(exec::Fd fd, std::uint16_t version = exec::kStepProtocol)
      : fd_(std::move(fd)), version_(version), reader_(exec::kLinkFrameMax) {}

  /// What to wait for; read_available() and write_available() follow.
  pollfd wait() const { return {fd_.get(), static_cast<short>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT), 0}; }
  std::uint16_t version() const { return version_; }
  /// Reads what is there; false when the connection is over.
  bool read_available();
  void write_available();
  /// The next whole frame; nullopt when there is none. A corrupt stream closes the connection.
  std::optional<exec::StepFrameReader::Frame> next();

  /// Closes the connection when the peer has left a longest frame untaken.
  template <class M>
  void send(exec::StepFrame type, const M& message) {
    send_bytes(exec::step_frame(type, codec::pack(message, version_)));
  }
  /// A frame for which the peer is not woken by itself.
  void send_with_next(exec::StepFrame type, std::string_view body = {}) { unsent_.add(exec::step_frame(type, body)); }
  bool is_open() const { return static_cast<bool>(fd_); }
  /// None where something is left to be sent.
  exec::Fd take_socket() { return unsent_.empty() ? std::move(fd_) : exec::Fd(); }

 private:
  void send_bytes(std::string_view bytes);
  exec::Fd fd_;
  std::uint16_t version_;
  exec::StepFrameReader reader_;
  SendQueue unsent_;
};

/// Reads one frame from a blocking socket, and nothing behind it. Errors: closed, corrupt.
Result<exec::StepFrameReader::Frame> read_frame(int fd, std::size_t frame_max);

}  // namespace flurm::stepd

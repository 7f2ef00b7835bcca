// stepd/connection.cpp — see connection.hpp.
#include "stepd/connection.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace flurm::stepd {

bool Connection::read_available() {
  char buffer[4096];
  while (fd_) {
    const ssize_t n = recv(fd_.get(), buffer, sizeof buffer, MSG_DONTWAIT);
    if (n > 0) {
      reader_.add({buffer, static_cast<std::size_t>(n)});
      if (static_cast<std::size_t>(n) < sizeof buffer) return true;
    } else if (n < 0 && errno == EINTR) {
      continue;
    } else if (n < 0 && errno == EAGAIN) {
      return true;
    } else {
      fd_.reset();
    }
  }
  return false;
}

std::optional<exec::StepFrameReader::Frame> Connection::next() {
  auto frame = reader_.next();
  if (frame) return std::move(*frame);
  fd_.reset();
  return std::nullopt;
}

void Connection::write_available() {
  if (fd_ && !unsent_.send(fd_.get())) fd_.reset();
}

void Connection::send_bytes(std::string_view bytes) {
  if (unsent_.size() > exec::kLinkFrameMax) fd_.reset();
  if (fd_) unsent_.add(bytes);
  write_available();
}

Result<exec::StepFrameReader::Frame> read_frame(int fd, std::size_t frame_max) {
  exec::StepFrameReader reader(frame_max);
  char buffer[64 * 1024];
  while (true) {
    const ssize_t n = read(fd, buffer, std::min(reader.lacking(), sizeof buffer));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return fail(Errc::closed, "no request on standard input");
    reader.add({buffer, static_cast<std::size_t>(n)});
    FLURM_TRY(auto frame, reader.next());
    if (frame) return std::move(*frame);
  }
}

}  // namespace flurm::stepd

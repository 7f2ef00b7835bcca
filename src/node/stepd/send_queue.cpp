// stepd/send_queue.cpp — see send_queue.hpp.
#include "stepd/send_queue.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace flurm::stepd {

bool SendQueue::send(int socket) {
  bool open = true;
  while (open && !empty()) {
    const ssize_t n = ::send(socket, bytes_.data() + sent_, size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n >= 0)
      sent_ += static_cast<std::size_t>(n);
    else if (errno == EAGAIN)
      break;
    else
      open = errno == EINTR;
  }
  if (!open) sent_ = bytes_.size();
  if (sent_ >= size()) bytes_.erase(0, std::exchange(sent_, 0));  // so that each byte is moved about once
  return open;
}

}  // namespace flurm::stepd

// stepd/send_queue.hpp — what a socket has not taken yet. A supervisor has one loop, and waits for no reader.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace flurm::stepd {

class SendQueue {
 public:
  void add(std::string_view bytes) { bytes_ += bytes; }
  /// As much as the socket takes now. False: it will never take the rest, which is dropped.
  bool send(int socket);

  std::size_t size() const { return bytes_.size() - sent_; }
  bool empty() const { return size() == 0; }

 private:
  std::string bytes_;
  std::size_t sent_ = 0;
};

}  // namespace flurm::stepd

// stepd/user_file.hpp — a file of the step's user that the supervisor writes to. Where its server is dead, write(2) and
// close(2) never return, whatever O_NONBLOCK says; so a thread does both, and the step can still be ended.
//
// The thread begins with the first write or with close(), and uses nothing that a forked child needs.
#pragma once
#include <chrono>
#include <memory>
#include <string_view>

#include "exec/fd.hpp"

namespace flurm::stepd {

class UserFile {
 public:
  using Clock = std::chrono::steady_clock;

  /// progress: an eventfd that is raised whenever busy() ends; may be null.
  explicit UserFile(exec::Fd file, std::shared_ptr<const exec::Fd> progress = nullptr);
  UserFile(UserFile&&) = default;
  UserFile& operator=(UserFile&&) = delete;
  /// Does not wait.
  ~UserFile();

  /// For a child to inherit; until close().
  int fd() const;
  /// Queues the bytes; the caller bounds them, by busy(). What the file refuses is lost.
  void write(std::string_view bytes);
  /// Behind what is queued. Later writes are dropped.
  void close();
  /// A write or the close is not done yet.
  bool busy() const;
  /// False: it is still busy.
  bool wait_until(Clock::time_point deadline) const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace flurm::stepd

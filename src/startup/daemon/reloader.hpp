// daemon/reloader.hpp — rereads a configuration whose file system or name service may hang. Loop thread only.
#pragma once
#include <functional>
#include <future>
#include "base/external_service.hpp"
#include "io/timer.hpp"

namespace flurm::daemon {

class Reloader {
 public:
  /// Reads the files on another thread, and must own what it uses there. Its result applies them, on the loop's thread.
  using Load = std::function<std::function<void()>()>;
  Reloader(io::Loop& loop, Load load);

  /// Blocks for up to a second, so that the next request normally sees the new configuration. After that, the daemon
  /// serves with the old one until the files have been read.
  void reload();

 private:
  bool apply_within(std::chrono::milliseconds timeout);
  void poll();

  const Load load_;
  const ExternalService files_{"the file system of the configuration"};
  std::future<std::function<void()>> loading_;
  bool is_outdated_ = false;  // reload() was called again during the load
  io::Timer timer_;
};

}  // namespace flurm::daemon

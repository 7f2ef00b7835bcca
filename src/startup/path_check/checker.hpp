// path_check/checker.hpp — checks a daemon's paths on a worker, so that a hung file system delays nothing else.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "io/loop.hpp"
#include "io/task.hpp"
#include "path_check/permissions.hpp"

namespace flurm::path_check {

/// Loop thread only; must live as long as the loop runs.
class Checker {
 public:
  /// Runs on the worker, and owns what it uses.
  using Check = std::function<std::vector<Finding>()>;

  explicit Checker(io::Loop& loop) : loop_(loop) {}

  /// Logs the findings. While one check runs, only the latest of the others waits.
  void start(Check check);
  bool is_running() const { return is_running_; }
  /// keys_of() the last check that has finished.
  const std::vector<std::string>& keys() const { return keys_; }

 private:
  io::Task<> run();

  io::Loop& loop_;
  Check next_;
  bool is_running_ = false;
  std::vector<std::string> keys_;
};

}  // namespace flurm::path_check

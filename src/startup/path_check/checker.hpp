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

  /// Logs the findings, if they are new. While one check runs, only the latest of the others waits.
  void start(Check check);
  bool is_running() const { return is_running_; }
  /// Of the last check that has finished.
  const std::vector<Finding>& findings() const { return findings_; }
  std::vector<std::string> keys() const { return keys_of(findings_); }

  /// Called after each check, with whether its findings differ from the previous ones.
  std::function<void(bool)> on_checked = [](bool) {};

 private:
  io::Task<> run();

  io::Loop& loop_;
  Check next_;
  bool is_running_ = false;
  std::vector<Finding> findings_;
};

}  // namespace flurm::path_check

// noded/context/activity.hpp — work that a restart of the daemon would interrupt: launches and the site's scripts.
#pragma once
#include "noded/context/condition.hpp"

namespace flurm::noded {

/// Loop thread only.
class Activity {
 public:
  explicit Activity(io::Loop& loop) : changed_(loop) {}

  /// The daemon is busy while one of these lives.
  class Scope {
   public:
    explicit Scope(Activity& activity) : activity_(activity) { ++activity_.count_; }
    ~Scope() {
      if (--activity_.count_ == 0) activity_.changed_.notify();
    }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    Activity& activity_;
  };

  unsigned count() const { return count_; }
  /// False if the deadline has passed first.
  io::Task<bool> until_idle(io::Deadline deadline) {
    while (count_ != 0 && deadline.left_ms() != 0) {
      auto waiting = changed_.changed(deadline);
      (void)co_await waiting;
    }
    co_return count_ == 0;
  }

 private:
  unsigned count_ = 0;
  Condition changed_;
};

}  // namespace flurm::noded

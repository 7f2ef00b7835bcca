// base/blocked.hpp — lets a worker thread wait for an external service without delaying the other jobs of its pool.
#pragma once
#include <utility>

namespace flurm {

/// While one is on a worker's stack, the pool runs its other jobs on a spare thread. It may be nested, and does nothing
/// on other threads. Spare threads are limited, so limit either the duration or the number of such waits.
class Blocked {
 public:
  class Pool {
   public:
    virtual void worker_blocked() = 0;
    virtual void worker_resumed() = 0;

   protected:
    ~Pool() = default;
  };
  /// Declares the calling thread a worker of `pool`.
  static void join(Pool& pool) { current_ = &pool; }

  Blocked() : pool_(std::exchange(current_, nullptr)) {
    if (pool_) pool_->worker_blocked();
  }
  Blocked(const Blocked&) = delete;
  Blocked& operator=(const Blocked&) = delete;
  ~Blocked() {
    if (pool_) pool_->worker_resumed();
    current_ = pool_;
  }

 private:
  static inline thread_local Pool* current_ = nullptr;
  Pool* const pool_;
};

}  // namespace flurm

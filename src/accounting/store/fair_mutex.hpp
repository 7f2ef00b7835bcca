// store/fair_mutex.hpp — a mutex that threads get in the order in which they asked. Who lets go of a std::mutex and
// asks at once has it again before the others have woken up, so a long series of writes would keep them all out.
#pragma once
#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace flurm::store {

class FairMutex {
 public:
  void lock() {
    std::unique_lock guard(mutex_);
    const std::uint64_t ticket = next_++;
    changed_.wait(guard, [&] { return served_ == ticket; });
  }

  void unlock() {
    const std::lock_guard guard(mutex_);
    ++served_;
    changed_.notify_all();
  }

  /// Who has it, and who waits for it.
  std::uint64_t takers() const {
    const std::lock_guard guard(mutex_);
    return next_ - served_;
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t next_ = 0, served_ = 0;
};

}  // namespace flurm::store

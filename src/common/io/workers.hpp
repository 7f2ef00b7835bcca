// io/workers.hpp — the thread pool behind on_worker().
#pragma once
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "base/blocked.hpp"
#include "io/loop.hpp"

namespace flurm::io {

/// Runs jobs on threads and hands the finished ones back in batches: one wake-up of the loop per batch.
class Workers final : private Blocked::Pool {
 public:
  /// wake: called by a worker thread when the list of finished jobs stops being empty.
  Workers(unsigned threads, Callback wake) : limit_(threads ? threads : 1), wake_(std::move(wake)) {}
  ~Workers() { stop(); }

  void queue(Callback work, Callback done);
  /// The `done` parts of finished jobs, in the order in which they finished.
  std::vector<Callback> take_finished();
  /// Jobs not yet begun are dropped; waits for those under way.
  void stop();

 private:
  struct Job {
    Callback work, done;
  };
  struct Sleeper {
    std::condition_variable woken;
    bool called = false;
  };
  /// Threads that replace blocked ones. They are started when needed, and then stay.
  static constexpr unsigned kSpareThreads = 256;

  void worker_blocked() override;
  void worker_resumed() override;
  void activate_worker(std::unique_lock<std::mutex> lock);
  void serve(Sleeper& self);

  const unsigned limit_;
  Callback wake_;
  std::mutex mutex_;
  std::vector<Sleeper*> sleepers_;  // the last one is woken first: its stack and its heap are still in the caches
  std::deque<Job> jobs_;
  std::vector<Callback> finished_;
  std::vector<std::thread> threads_;
  std::deque<Sleeper> of_threads_;  // they outlive their threads, since they are notified without the mutex
  unsigned active_ = 0;             // threads that are neither asleep nor blocked
  bool stopping_ = false;
};

}  // namespace flurm::io

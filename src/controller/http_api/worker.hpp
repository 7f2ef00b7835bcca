// http_api/worker.hpp — a thread that gives way to the controller's own work. Jobs run one after the other, so what
// only they touch needs no lock.
#pragma once
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <coroutine>
#include <csignal>
#include <deque>
#include <mutex>
#include <thread>

#include "io/loop.hpp"

namespace flurm::api {

class Worker {
 public:
  Worker(io::Loop& loop, int niceness) : loop_(loop), niceness_(niceness) {}

  struct [[nodiscard]] Job {
    Worker& worker;
    io::Callback work;
    std::coroutine_handle<> caller = {};

    static bool await_ready() { return false; }
    void await_suspend(std::coroutine_handle<> waiting) {
      caller = waiting;
      worker.take(this);
    }
    static void await_resume() {}
  };
  /// `auto job = worker.run([&] { … }); co_await job;` on the loop's thread. Callers bound the number of jobs.
  Job run(io::Callback work) { return {*this, std::move(work)}; }

  /// Jobs that are queued or running.
  std::size_t load() const { return load_; }

  /// Waits for the job under way; the others never run.
  void stop() {
    stopped_ = true;
    thread_ = {};
  }

 private:
  void take(Job* job) {
    ++load_;
    {
      const std::lock_guard lock(mutex_);
      jobs_.push_back(job);
    }
    woken_.notify_one();
    if (thread_.joinable() || stopped_) return;
    sigset_t all, before;  // signals belong to the loop's thread
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    thread_ = std::jthread([this](const std::stop_token& stop) { serve(stop); });
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }

  void serve(const std::stop_token& stop) {
    const auto self = static_cast<id_t>(gettid());
    setpriority(PRIO_PROCESS, self, getpriority(PRIO_PROCESS, self) + niceness_);
    for (;;) {
      std::unique_lock lock(mutex_);
      woken_.wait(lock, stop, [this] { return !jobs_.empty(); });
      if (stop.stop_requested()) return;
      Job* job = jobs_.front();
      jobs_.pop_front();
      lock.unlock();
      job->work();
      --load_;
      loop_.post([caller = job->caller] { caller.resume(); });
    }
  }

  io::Loop& loop_;
  const int niceness_;
  bool stopped_ = false;
  std::atomic<std::size_t> load_ = 0;
  std::mutex mutex_;
  std::condition_variable_any woken_;
  std::deque<Job*> jobs_;
  std::jthread thread_;
};

}  // namespace flurm::api

// io/workers.cpp — the thread pool behind on_worker().
#include "io/workers.hpp"

#include <pthread.h>

#include <csignal>
#include <system_error>
#include <utility>

namespace flurm::io {

void Workers::queue(Callback work, Callback done) {
  std::unique_lock lock(mutex_);
  jobs_.push_back({std::move(work), std::move(done)});
  activate_worker(std::move(lock));
}

void Workers::worker_blocked() {
  std::unique_lock lock(mutex_);
  --active_;
  if (!jobs_.empty()) activate_worker(std::move(lock));
}

void Workers::worker_resumed() {
  const std::lock_guard lock(mutex_);
  ++active_;
}

// Nobody is woken while the mutex is held: the woken thread would run into it at once.
void Workers::activate_worker(std::unique_lock<std::mutex> lock) {
  if (stopping_ || active_ >= limit_) return;
  if (!sleepers_.empty()) {
    ++active_;
    Sleeper* const last = sleepers_.back();
    sleepers_.pop_back();
    last->called = true;
    lock.unlock();
    last->woken.notify_one();
    return;
  }
  if (threads_.size() == limit_ + kSpareThreads) return;
  ++active_;
  // Signals belong to the loop's thread.
  sigset_t all, old;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &old);
  try {
    threads_.emplace_back([this, &self = of_threads_.emplace_back()] { serve(self); });
  } catch (const std::system_error&) {  // the host is out of processes or memory
    of_threads_.pop_back();
    --active_;
  }
  pthread_sigmask(SIG_SETMASK, &old, nullptr);
  if (!threads_.empty()) return;
  // No worker would ever take the job.
  Job job = std::move(jobs_.front());
  jobs_.pop_front();
  lock.unlock();
  job.work();
  job.work = nullptr;
  lock.lock();
  finished_.push_back(std::move(job.done));
  lock.unlock();
  wake_();
}

void Workers::serve(Sleeper& self) {
  Blocked::join(*this);
  std::unique_lock lock(mutex_);
  while (true) {
    while (!stopping_ && (jobs_.empty() || active_ > limit_)) {
      --active_;
      self.called = false;
      sleepers_.push_back(&self);
      self.woken.wait(lock, [&] { return stopping_ || self.called; });
    }
    if (stopping_) return;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    job.work();
    job.work = nullptr;
    lock.lock();
    finished_.push_back(std::move(job.done));
    if (finished_.size() > 1) continue;  // the loop was woken for the first and has not come yet
    lock.unlock();
    wake_();
    lock.lock();
  }
}

std::vector<Callback> Workers::take_finished() {
  std::lock_guard lock(mutex_);
  return std::exchange(finished_, {});
}

void Workers::stop() {
  std::vector<std::thread> threads;
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    threads.swap(threads_);
    for (Sleeper* each : std::exchange(sleepers_, {})) each->woken.notify_one();
  }
  for (std::thread& thread : threads) thread.join();
}

}  // namespace flurm::io

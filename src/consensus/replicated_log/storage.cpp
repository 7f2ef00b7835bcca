// replicated_log/storage.cpp — see storage.hpp.
#include "replicated_log/storage.hpp"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <iterator>
#include <mutex>
#include <thread>
#include <utility>

#include "base/health.hpp"
#include "io/clock.hpp"
#include "wal/posix_files.hpp"

namespace flurm::replog {
namespace {

/// Signals belong to the loop's thread.
std::thread thread_without_signals(io::Callback body) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread thread(std::move(body));
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return thread;
}

}  // namespace

Result<std::shared_ptr<wal::Folder>> open_folder(const std::string& path, wal::Access access) {
  FLURM_TRY(auto folder, wal::open_posix_folder(path, access));
  return std::shared_ptr(std::move(folder));
}

struct DiskThread::Impl : std::enable_shared_from_this<Impl> {
  /// What can wait gets its turn after so many writes in a row.
  static constexpr unsigned kWritesInARow = 8;

  Impl(io::Loop& the_loop, member::Disk& the_disk, OnAnswers fn)
      : loop(the_loop), disk(the_disk), on_answers(std::move(fn)) {}

  void serve() {
    bool tends = true;
    for (unsigned in_a_row = 0;;) {
      std::vector<member::Work> work;
      {
        std::unique_lock lock(mutex);
        woken.wait(lock, [&] { return stopping || tends || !waiting.empty(); });
        if (stopping) return;
        if (in_a_row < kWritesInARow) work.swap(waiting);
      }
      const health::BlockingCall call({"the disk of the Raft log is not responding", health::Severity::unhealthy});
      std::vector<member::Answer> answers;
      std::uint64_t write_us = 0;
      if (work.empty()) {
        in_a_row = 0;
        tends = disk.tend(answers);
      } else {
        ++in_a_row;
        tends = true;
        const std::uint64_t begin_us = io::monotonic_us();
        disk.run(std::move(work), answers);
        write_us = io::monotonic_us() - begin_us;
      }
      if (answers.empty()) continue;
      loop.post([self = shared_from_this(), answers = std::move(answers), write_us]() mutable {
        if (!self->stopping) self->on_answers(std::move(answers), write_us);
      });
    }
  }

  io::Loop& loop;
  member::Disk& disk;
  const OnAnswers on_answers;
  std::mutex mutex;
  std::condition_variable woken;
  std::vector<member::Work> waiting;
  bool stopping = false;  // only the loop's thread changes it
  std::thread thread;
};

DiskThread::DiskThread(io::Loop& loop, member::Disk& disk, OnAnswers on_answers)
    : impl_(std::make_shared<Impl>(loop, disk, std::move(on_answers))) {
  impl_->thread = thread_without_signals([impl = impl_.get()] { impl->serve(); });
}

DiskThread::~DiskThread() {
  {
    const std::lock_guard lock(impl_->mutex);
    impl_->stopping = true;
  }
  impl_->woken.notify_one();
  impl_->thread.join();
}

void DiskThread::give(std::vector<member::Work> work) {
  {
    const std::lock_guard lock(impl_->mutex);
    std::ranges::move(work, std::back_inserter(impl_->waiting));
  }
  impl_->woken.notify_one();
}

struct JobThread::Impl : std::enable_shared_from_this<Impl> {
  explicit Impl(io::Loop& the_loop) : loop(the_loop) {}

  void serve() {
    std::unique_lock lock(mutex);
    for (;;) {
      woken.wait(lock, [&] { return stopping || work; });
      if (stopping) return;
      io::Callback job = std::exchange(work, nullptr);
      lock.unlock();
      std::exchange(job, nullptr)();
      lock.lock();
      if (stopping) return;  // the loop may be gone
      loop.post([self = shared_from_this()] {
        if (!self->stopping) std::exchange(self->done, nullptr)();
      });
    }
  }

  io::Loop& loop;
  std::mutex mutex;
  std::condition_variable woken;
  io::Callback work, done;
  bool stopping = false;  // only the loop's thread changes it
};

JobThread::JobThread(io::Loop& loop) : impl_(std::make_shared<Impl>(loop)) {
  thread_without_signals([impl = impl_] { impl->serve(); }).detach();
}

JobThread::~JobThread() {
  const std::lock_guard lock(impl_->mutex);
  impl_->stopping = true;
  impl_->done = nullptr;
  impl_->woken.notify_one();
}

void JobThread::run(io::Callback work, io::Callback done) {
  const std::lock_guard lock(impl_->mutex);
  impl_->work = std::move(work);
  impl_->done = std::move(done);
  impl_->woken.notify_one();
}

}  // namespace flurm::replog

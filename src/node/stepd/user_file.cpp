// stepd/user_file.cpp — see user_file.hpp.
#include "stepd/user_file.hpp"

#include <sched.h>
#include <sys/eventfd.h>

#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>

namespace flurm::stepd {

struct UserFile::Shared : std::enable_shared_from_this<Shared> {
  using Lock = std::unique_lock<std::mutex>;

  exec::Fd file;
  std::shared_ptr<const exec::Fd> progress;
  std::mutex mutex;
  std::condition_variable changed;
  std::string queued;
  bool busy = false, closing = false, has_thread = false;

  void catch_up(Lock& lock) {
    while (!queued.empty()) {
      const std::string bytes = std::exchange(queued, {});
      lock.unlock();
      (void)exec::write_all(file.get(), bytes);
      lock.lock();
    }
    if (closing) {
      lock.unlock();
      file.reset();
      lock.lock();
    }
    busy = false;
    changed.notify_all();
    if (progress) eventfd_write(progress->get(), 1);
  }

  void serve() {
    unshare(CLONE_FS);  // who shares his working directory with a thread cannot enter a job's mounts
    Lock lock(mutex);
    has_thread = true;
    changed.notify_all();
    while (file) {
      changed.wait(lock, [this] { return busy; });
      catch_up(lock);
    }
  }

  void wake(Lock& lock) {
    busy = true;
    if (has_thread) return changed.notify_all();
    try {
      std::thread([self = shared_from_this()] { self->serve(); }).detach();
      changed.wait(lock, [this] { return has_thread; });
    } catch (const std::system_error&) {
      catch_up(lock);  // on a node that is out of threads, rather risk waiting than lose output
    }
  }
};

UserFile::UserFile(exec::Fd file, std::shared_ptr<const exec::Fd> progress) : shared_(std::make_shared<Shared>()) {
  shared_->closing = !file;
  shared_->file = std::move(file);
  shared_->progress = std::move(progress);
}

UserFile::~UserFile() {
  if (shared_) close();
}

int UserFile::fd() const { return shared_->closing ? -1 : shared_->file.get(); }

void UserFile::write(std::string_view bytes) {
  Shared::Lock lock(shared_->mutex);
  if (shared_->closing || bytes.empty()) return;
  shared_->queued += bytes;
  shared_->wake(lock);
}

void UserFile::close() {
  Shared::Lock lock(shared_->mutex);
  if (!std::exchange(shared_->closing, true)) shared_->wake(lock);
}

bool UserFile::busy() const {
  const Shared::Lock lock(shared_->mutex);
  return shared_->busy;
}

bool UserFile::wait_until(Clock::time_point deadline) const {
  Shared::Lock lock(shared_->mutex);
  return shared_->changed.wait_until(lock, deadline, [this] { return !shared_->busy; });
}

}  // namespace flurm::stepd

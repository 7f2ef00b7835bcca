// base/external_service.cpp — see external_service.hpp.
#include "base/external_service.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/health.hpp"

namespace flurm {

struct ExternalService::State : std::enable_shared_from_this<State> {
  using Clock = std::chrono::steady_clock;
  /// The first limit protects the service from bursts. Stalled calls count only towards the second.
  static constexpr std::size_t kConcurrentCalls = 16, kThreadsMax = 512;
  static constexpr std::chrono::milliseconds kStalled{250};

  std::size_t thread_limit() const {
    std::size_t limit = kConcurrentCalls;
    const Clock::time_point stalled_before = Clock::now() - kStalled;
    for (auto each = running.begin(); each != running.end() && *each < stalled_before; ++each) ++limit;
    return std::min(limit, kThreadsMax);
  }

  /// On failure the calls stay queued for the next thread.
  bool add_thread() {
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);  // signals belong to the loop's thread
    bool started = true;
    try {
      std::thread([self = shared_from_this()] { self->serve(); }).detach();
      ++threads;
    } catch (const std::system_error&) {
      started = false;
    }
    pthread_sigmask(SIG_SETMASK, &old, nullptr);
    return started;
  }

  void add_threads() {
    const std::size_t wanted = std::min(thread_limit(), running.size() + queued.size());
    while (threads < wanted && add_thread()) continue;
  }

  /// The last free thread makes no call: it starts more threads if all the others stall.
  void serve() {
    std::unique_lock lock(mutex);
    while (!queued.empty()) {
      if (running.size() + 1 < thread_limit()) {
        run_first(lock);
      } else if (threads > running.size() + 1) {
        break;
      } else {
        call_queued.wait_for(lock, kStalled);
        add_threads();
      }
    }
    --threads;
  }

  void run_first(std::unique_lock<std::mutex>& lock) {
    std::move_only_function<void()> call = std::move(queued.front());
    queued.pop_front();
    const auto entry = running.insert(running.end(), Clock::now());
    add_threads();
    lock.unlock();
    {
      const health::BlockingCall blocking({timeout_text});
      std::exchange(call, nullptr)();
    }
    lock.lock();
    running.erase(entry);
  }

  std::string timeout_text;
  std::mutex mutex;
  std::condition_variable call_queued;
  std::deque<std::move_only_function<void()>> queued;
  std::list<Clock::time_point> running;  // start times, oldest first
  std::size_t threads = 0;
};

ExternalService::ExternalService(const std::string& name) : state_(std::make_shared<State>()) {
  state_->timeout_text = name + " is not responding";
}

void ExternalService::start(std::move_only_function<void()> call) const {
  const std::lock_guard lock(state_->mutex);
  state_->queued.push_back(std::move(call));
  state_->call_queued.notify_one();
  state_->add_threads();
}

const std::string& ExternalService::timeout_text() const { return state_->timeout_text; }

}  // namespace flurm

// io/gate.hpp — lets a bounded number of coroutines through at a time, first come first served. Loop thread only.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <type_traits>
#include <utility>

#include "io/event.hpp"
#include "io/task.hpp"
#include "io/worker.hpp"

namespace flurm::io {

class Gate {
 public:
  Gate(Loop& loop, std::size_t width) : loop_(loop), free_(width) {}

  Task<> enter() {
    if (free_ > 0) {
      --free_;
      co_return;
    }
    Event turn(loop_);
    waiting_.push_back(turn);
    (void)co_await turn.wait(Deadline::never());
  }
  /// Each enter() is followed by one leave().
  void leave() {
    if (waiting_.empty()) {
      ++free_;
      return;
    }
    waiting_.front().set({});
    waiting_.pop_front();
  }

 private:
  Loop& loop_;
  std::size_t free_;
  std::deque<Event> waiting_;
};

/// A gate of which each user has a share: however many of one user's wait, another's have that share ahead of them.
class FairGate {
 public:
  struct Widths {
    std::size_t each_user, all;
  };
  FairGate(Loop& loop, Widths widths) : loop_(loop), each_user_(widths.each_user), all_(loop, widths.all) {}

  Task<> enter(std::uint32_t uid) {
    Share& share = shares_.try_emplace(uid, loop_, each_user_).first->second;
    ++share.entered;
    co_await share.gate.enter();
    co_await all_.enter();
  }
  /// Each enter() is followed by one leave().
  void leave(std::uint32_t uid) {
    all_.leave();
    const auto share = shares_.find(uid);
    share->second.gate.leave();
    if (--share->second.entered == 0) shares_.erase(share);
  }

  bool is_idle() const { return shares_.empty(); }
  /// How many of the user's have entered or wait to.
  std::size_t count(std::uint32_t uid) const {
    const auto share = shares_.find(uid);
    return share == shares_.end() ? 0 : share->second.entered;
  }

  /// io::on_worker() or on_slow_worker() when it is the user's turn.
  template <Queue kQueue = Queue::quick, class Fn>
  Task<std::invoke_result_t<Fn&>> on_worker(std::uint32_t uid, Fn fn) {
    co_await enter(uid);
    OnWorker<Fn, kQueue> work(loop_, std::move(fn));
    auto result = co_await work;
    leave(uid);
    co_return result;
  }

 private:
  struct Share {
    Share(Loop& loop, std::size_t width) : gate(loop, width) {}
    Gate gate;
    std::size_t entered = 0;  // and not left
  };

  Loop& loop_;
  std::size_t each_user_;
  Gate all_;
  std::map<std::uint32_t, Share> shares_;
};

}  // namespace flurm::io

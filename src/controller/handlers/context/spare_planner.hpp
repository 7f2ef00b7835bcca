// handlers/context/spare_planner.hpp — keeps the planner of one forecast for the next. Loop thread only.
#pragma once
#include <cstdint>
#include <memory>
#include <utility>

#include "io/loop.hpp"
#include "io/timer.hpp"
#include "sched/types/plan.hpp"

namespace flurm::ctld {

/// A new planner reads the whole queue, and a used one only what has changed. It holds on to the state that it last
/// saw, so it is freed when no forecast follows.
class SparePlanner {
 public:
  explicit SparePlanner(io::Loop& loop) : loop_(loop), expiry_(loop, [this] { free_spare(); }) {}

  std::shared_ptr<sched::Planner> take() { return spare_ ? std::move(spare_) : std::make_shared<sched::Planner>(); }
  void put_back(std::shared_ptr<sched::Planner> planner) {
    constexpr std::uint64_t kKeptMs = 60'000;
    free_spare();
    spare_ = std::move(planner);
    expiry_.start(kKeptMs);
  }

 private:
  void free_spare() {
    if (spare_) loop_.queue_work([planner = std::move(spare_)]() mutable { planner.reset(); }, [] {});
  }

  io::Loop& loop_;
  std::shared_ptr<sched::Planner> spare_;
  io::Timer expiry_;
};

}  // namespace flurm::ctld

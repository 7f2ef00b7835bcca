// sched/queue/held_back.hpp — the entries of the queue that a pass did not start, in the order in which it came to
// them.
#pragma once
#include <cstddef>
#include <ranges>
#include <span>
#include <vector>

#include "sched/queue/queue.hpp"

namespace flurm::sched {

/// Neighbours in the queue are kept as one stretch, so that a long queue behind one job costs nothing.
class HeldBack {
 public:
  void add(const QueueEntry& entry) { add(std::span(&entry, 1)); }
  void add(std::span<const QueueEntry> entries) {
    size_ += entries.size();
    if (!stretches_.empty() && stretches_.back().data() + stretches_.back().size() == entries.data())
      stretches_.back() = {stretches_.back().data(), stretches_.back().size() + entries.size()};
    else
      stretches_.push_back(entries);
  }
  std::size_t size() const { return size_; }
  /// Valid until the next add().
  auto entries() const { return stretches_ | std::views::join; }

 private:
  std::vector<std::span<const QueueEntry>> stretches_;
  std::size_t size_ = 0;
};

}  // namespace flurm::sched

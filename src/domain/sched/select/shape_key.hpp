// sched/select/shape_key.hpp — everything of a request that make_shape() reads, and the partition.
#pragma once
#include <array>
#include <cstdint>
#include <string>

#include "model/job.hpp"

namespace flurm::sched {

struct ShapeKey {
  /// Several in each word: one key is made, hashed and compared for each job of a long queue.
  std::array<std::uint64_t, 11> numbers{};
  std::string texts;  // those that are set, which most requests have none of

  /// Keeps the memory of `texts`.
  void assign(const model::JobRequest& request, std::size_t partition);
  std::size_t hash() const;
  bool operator==(const ShapeKey& other) const {
    std::uint64_t differing = 0;  // a call of memcmp() takes longer than all of this
    for (std::size_t i = 0; i < numbers.size(); ++i) differing |= numbers[i] ^ other.numbers[i];
    return differing == 0 && texts == other.texts;
  }
};

/// The same as bytes.
std::string shape_key(const model::JobRequest& request, std::size_t partition);

}  // namespace flurm::sched

// sched/types/core_set.hpp — a set of one node's cores that owns its words.
//
// There is one for each node of each job that runs or is planned, so those of up to 128 cores take no memory from the
// heap.
#pragma once
#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <utility>

#include "sched/types/cores.hpp"

namespace flurm::sched {

/// Stands wherever Cores or ConstCores are asked for. These do not outlast a move of it.
class CoreSet {
 public:
  CoreSet() = default;
  /// So many words, without a core.
  explicit CoreSet(std::size_t words) : size_(words), far_(words > kNear ? std::make_unique<Word[]>(words) : nullptr) {}
  explicit CoreSet(ConstCores cores) : CoreSet(cores.size()) { std::ranges::copy(cores, begin()); }
  CoreSet(const CoreSet& other) : CoreSet(ConstCores(other)) {}
  CoreSet(CoreSet&& other) noexcept
      : size_(std::exchange(other.size_, 0)), near_(other.near_), far_(std::move(other.far_)) {}
  CoreSet& operator=(CoreSet other) noexcept {
    size_ = other.size_;
    near_ = other.near_;
    far_ = std::move(other.far_);
    return *this;
  }

  std::size_t size() const { return size_; }
  Word* begin() { return far_ ? far_.get() : near_.data(); }
  const Word* begin() const { return far_ ? far_.get() : near_.data(); }
  Word* end() { return begin() + size_; }
  const Word* end() const { return begin() + size_; }
  Word operator[](std::size_t word) const { return begin()[word]; }
  bool operator==(const CoreSet& other) const { return std::ranges::equal(*this, other); }

 private:
  static constexpr std::size_t kNear = 2;
  std::size_t size_ = 0;
  std::array<Word, kNear> near_{};
  std::unique_ptr<Word[]> far_;
};

}  // namespace flurm::sched

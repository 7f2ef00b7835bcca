// sched/types/node_group.hpp — the nodes of a switch or a block. They mostly have names in a row, so a few words of a
// Bitmap say which of them are in it.
#pragma once
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/bitmap.hpp"

namespace flurm::sched {

class NodeGroup {
 public:
  explicit NodeGroup(Bitmap nodes) : nodes_(std::move(nodes)) {
    for (std::size_t word = 0; word < nodes_.words().size(); ++word)
      if (nodes_.words()[word] != 0) words_.push_back(word);
  }

  const Bitmap& nodes() const { return nodes_; }
  std::size_t count_in(const Bitmap& some) const {
    std::size_t count = 0;
    for (const std::size_t word : words_) count += count_bits(nodes_.words()[word] & some.words()[word]);
    return count;
  }
  template <class Visit>
  void for_each_in(const Bitmap& some, Visit visit) const {
    for (const std::size_t word : words_)
      for (std::uint64_t rest = nodes_.words()[word] & some.words()[word]; rest != 0; rest &= rest - 1)
        visit(word * 64 + static_cast<std::size_t>(std::countr_zero(rest)));
  }

 private:
  Bitmap nodes_;
  std::vector<std::size_t> words_;  // those that are not empty
};

}  // namespace flurm::sched

// noded/launch_spec/step_tree.cpp — see step_tree.hpp.
#include "noded/launch_spec/step_tree.hpp"

#include <algorithm>

#include "base/hostlist.hpp"

namespace flurm::noded {

constexpr std::uint32_t kTreeWidth = 7;  // REVERSE_TREE_WIDTH

TreePlace tree_place(std::uint32_t rank, std::uint32_t count) {
  if (count < kTreeWidth || rank >= count) return {};
  if (rank == 0) return {.parent = std::nullopt, .below = count - 1};
  // A full tree that is just deep enough; ranks count down each branch before they go on to the next.
  std::uint64_t size = 1, level = 1;
  while (size < count) size += level *= kTreeWidth;
  for (std::uint32_t top = 0;;) {
    const auto branch = static_cast<std::uint32_t>((size - 1) / kTreeWidth);
    const std::uint32_t head = rank - (rank - top - 1) % branch;
    if (head == rank) return {.parent = top, .below = std::min(branch - 1, count - rank - 1)};
    top = head;
    size = branch;
  }
}

std::string node_above(std::string_view nodes, std::uint32_t rank) {
  const auto names = expand_hosts(nodes);
  if (!names) return "";
  const auto place = tree_place(rank, static_cast<std::uint32_t>(names->size()));
  return place.parent ? (*names)[*place.parent] : "";
}

}  // namespace flurm::noded

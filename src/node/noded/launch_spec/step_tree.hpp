// noded/launch_spec/step_tree.hpp — the tree over which the nodes of a step report its completion.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flurm::noded {

/// A node's place in the tree of its step.
struct TreePlace {
  std::optional<std::uint32_t> parent;  ///< rank of the node above; none: the controller
  std::uint32_t below = 0;              ///< so many nodes; they have the ranks that follow
  bool operator==(const TreePlace&) const = default;
};
TreePlace tree_place(std::uint32_t rank, std::uint32_t count);
/// Name of the node above in the tree over these nodes; empty: the controller.
std::string node_above(std::string_view nodes, std::uint32_t rank);

}  // namespace flurm::noded

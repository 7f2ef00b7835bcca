// sched/explain/gpus_out_of_service.cpp — see gpus_out_of_service.hpp.
#include "sched/explain/gpus_out_of_service.hpp"

#include "fmt/format.h"
#include "model/node_health.hpp"

namespace flurm::sched {

Bitmap nodes_lacking_gpus(const Cluster& cluster, const Shape& shape) {
  Bitmap nodes(cluster.size());
  if (!requests_gpus(shape.demand)) return nodes;
  shape.nodes.for_each([&](std::size_t i) {
    if (!cluster.node(static_cast<NodeIndex>(i)).gpus_out_of_service.empty()) nodes.set(i);
  });
  return nodes;
}

std::string gpus_out_of_service_text(const Cluster& cluster, const View& view, const Bitmap& nodes) {
  constexpr std::size_t kNamedMax = 4;
  std::string text;
  std::size_t count = 0;
  nodes.for_each([&](std::size_t i) {
    const NodeInfo& node = cluster.node(static_cast<NodeIndex>(i));
    for (const model::GpuHealth& gpu : view.nodes.find(node.id)->health->gpus)
      if (!gpu.is_in_service() && ++count <= kNamedMax)
        text += fmt::format("{}GPU {} of {}: {}", count == 1 ? "" : "; ", gpu.number, node.name,
                            gpu.is_quarantined() ? "in quarantine" : gpu.reason);
  });
  return count > kNamedMax ? fmt::format("{}; and {} more", text, count - kNamedMax) : text;
}

}  // namespace flurm::sched

// state/nodes/gpu_service.hpp — the commands that take GPUs out of service, and ask for a node's check.
#pragma once
#include <string>
#include <string_view>

#include "model/gpus.hpp"

namespace flurm::state {

/// Drains GPUs, or returns them to service and clears all that speaks against them. Errors: invalid_node_name, and
/// those of check_gpu_update().
struct UpdateGpus {
  model::NodeId node = 0;
  model::GpuNumbers gpus{};
  bool drains = false;
  std::string reason{};
};

/// The policy for checks takes it from there. Errors: invalid_node_name.
struct RequestNodeCheck {
  model::NodeId node = 0;
};

/// `kinds`: GresTypes. Errors: einval, if the node does not have one of the GPUs.
Result<void> check_gpu_update(std::string_view kinds, const model::Node& node, const UpdateGpus& command);

void fields(codec::Archive& ar, UpdateGpus& command);
void fields(codec::Archive& ar, RequestNodeCheck& command);

}  // namespace flurm::state

// state/nodes/gpu_service.hpp — the commands that take GPUs out of service, and ask for a node's check.
#pragma once
#include "model/job.hpp"

namespace flurm::state {

struct UpdateGpus {
  model::NodeId node = 0;
};

struct RequestNodeCheck {
  model::NodeId node = 0;
};

void fields(codec::Archive& ar, UpdateGpus& command);
void fields(codec::Archive& ar, RequestNodeCheck& command);

}  // namespace flurm::state

// model/spec_override.hpp — SlurmdSpecOverride: the reserved CPUs and memory that a node reports replace the configured
// ones.
#pragma once
#include "model/node.hpp"

namespace flurm::model {

void override_spec(Node& node);

}  // namespace flurm::model

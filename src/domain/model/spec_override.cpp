// model/spec_override.cpp — see spec_override.hpp.
#include "model/spec_override.hpp"

namespace flurm::model {

void override_spec(Node& node) {
  if (!node.reported_cpu_spec.empty()) node.config.cpu_spec_list = node.reported_cpu_spec;
  if (node.reported_mem_spec != 0) node.config.mem_spec_limit = node.reported_mem_spec;
}

}  // namespace flurm::model

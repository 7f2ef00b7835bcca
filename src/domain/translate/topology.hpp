// translate/topology.hpp — a topology as `scontrol show topology` gets it.
#pragma once
#include "model/topology.hpp"
#include "wire/msg/topology.hpp"

namespace flurm::ctld {

wire::TopoInfoResponse topology_response(const model::Topology& topology);

/// All of them as topology.yaml would have them (`scontrol show topoconf`).
std::string topology_yaml(const std::vector<model::Topology>& topologies);

}  // namespace flurm::ctld

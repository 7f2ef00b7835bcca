// sim/member_cluster.hpp — one cluster of a simulated federation.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "sim/judge.hpp"

namespace flurm::sim {

struct MemberCluster {
  /// Starts its controllers and nodes. All clusters share the ledger, so that it shows a job that runs on two.
  MemberCluster(std::uint32_t cluster_id, std::string cluster_name, std::size_t controller_count, Ledger& ledger);

  const std::uint32_t id;
  const std::string name;
  std::vector<std::unique_ptr<Controller>> controllers;
  std::vector<std::unique_ptr<Node>> nodes;
  Promises promises;
  std::unique_ptr<Client> client;
  Judge judge;
};

using MemberClusters = std::vector<std::unique_ptr<MemberCluster>>;

}  // namespace flurm::sim

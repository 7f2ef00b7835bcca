// sim/registrar.hpp — the accounting daemon's part in a federation: it tells each cluster where the leaders are.
#pragma once
#include "sim/member_cluster.hpp"
#include "wire/msg/cluster.hpp"

namespace flurm::sim {

class Registrar {
 public:
  explicit Registrar(const MemberClusters& clusters) : clusters_(clusters) {}
  /// `version`: the protocol version that the clusters use with each other.
  void start(std::uint16_t version);

 private:
  io::Task<> follow(const MemberCluster& cluster);

  const MemberClusters& clusters_;
  std::vector<wire::ClusterRec> records_;  // by ID, from 1
  auth::Munge munge_;
  std::unique_ptr<io::Loop> loop_;
  std::unique_ptr<rpc::Client> client_;
};

}  // namespace flurm::sim

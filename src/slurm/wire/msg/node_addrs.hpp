// wire/msg/node_addrs.hpp — where nodes are that a client's slurm.conf does not name: dynamic ones.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "codec/archive.hpp"
#include "wire/addr.hpp"

namespace flurm::wire {

/// REQUEST_NODE_ALIAS_ADDRS (23.11+), without addresses; with them, what the answer's credential holds.
struct NodeAddrs {
  std::vector<Addr> addrs;  // one for each node
  std::string node_list;
  bool operator==(const NodeAddrs&) const = default;
};
void fields(codec::Archive& ar, NodeAddrs& m);

/// RESPONSE_NODE_ALIAS_ADDRS: a MUNGE credential around NodeAddrs, which clients hand on to the nodes.
struct NodeAddrsCred {
  std::string net_cred;
  bool operator==(const NodeAddrsCred&) const = default;
};
void fields(codec::Archive& ar, NodeAddrsCred& m);

}  // namespace flurm::wire

// wire/msg/node_addrs.cpp — fields in wire order.
#include "wire/msg/node_addrs.hpp"

namespace flurm::wire {

void fields(codec::Archive& ar, NodeAddrs& m) {
  ar("addrs", m.addrs);
  auto n = static_cast<std::uint32_t>(m.addrs.size());
  ar("node_cnt", codec::count(n));
  if (ar.kind() == codec::Kind::unpack && n != m.addrs.size()) ar.reject("address count does not match node count");
  ar("node_list", m.node_list);
}

void fields(codec::Archive& ar, NodeAddrsCred& m) { ar("net_cred", codec::secret(m.net_cred)); }

}  // namespace flurm::wire

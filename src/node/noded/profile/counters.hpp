// noded/profile/counters.hpp — the kernel's traffic counters of Lustre, InfiniBand and network interfaces.
#pragma once
#include <map>

#include "conf/profile_conf.hpp"

namespace flurm::noded {

struct Traffic {
  std::uint64_t count_in = 0, bytes_in = 0, count_out = 0, bytes_out = 0;  ///< counts: operations or packets
};
/// By mount, port or interface, since these come and go.
using TrafficCounters = std::map<std::string, Traffic>;

/// Both may block.
TrafficCounters lustre_counters();
TrafficCounters network_counters(const conf::ProfileConf& conf);

}  // namespace flurm::noded

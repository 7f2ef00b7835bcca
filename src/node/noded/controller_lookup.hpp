// noded/controller_lookup.hpp — finds the controllers of a configless node in DNS.
#pragma once
#include <string>

namespace flurm::noded {

/// The SRV records of _slurmctld._tcp in the search domains, by priority, as "host:port,…"; empty if there are none.
/// Blocks.
std::string controllers_from_dns();

}  // namespace flurm::noded

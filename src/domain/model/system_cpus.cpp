// model/system_cpus.cpp — see system_cpus.hpp.
#include "model/system_cpus.hpp"

#include <algorithm>

namespace flurm::model {

Bitmap system_cpus(const NodeConfig& config, bool first) {
  const std::uint32_t sockets = std::max<std::uint16_t>(config.sockets, 1);
  const std::uint32_t cores = std::max<std::uint16_t>(config.cores, 1);
  const std::uint32_t cpus_per_core = std::max<std::uint32_t>(config.cpus / (sockets * cores), 1);
  Bitmap kept(sockets * cores * cpus_per_core);
  const auto keep = [&](std::uint32_t core) {
    for (std::uint32_t cpu = 0; cpu < cpus_per_core; ++cpu) kept.set(core * cpus_per_core + cpu);
  };
  if (!config.cpu_spec_list.empty()) {
    if (const auto named = Bitmap::from_list(config.cpu_spec_list, config.cpus))
      named->for_each([&](std::size_t cpu) { keep(static_cast<std::uint32_t>(cpu / cpus_per_core)); });
    return kept;
  }
  // From the last core of each socket on, the last socket first; or the other way round.
  std::uint32_t left = std::min<std::uint32_t>(config.core_spec_count, sockets * cores - 1);
  for (std::uint32_t core = cores; core-- > 0;)
    for (std::uint32_t socket = sockets; socket-- > 0 && left > 0; --left)
      keep(first ? sockets * cores - 1 - (socket * cores + core) : socket * cores + core);
  return kept;
}

std::uint16_t cpus_for_jobs(const NodeConfig& config) {
  if (config.core_spec_count == 0 && config.cpu_spec_list.empty()) return config.cpus;
  const std::size_t kept = system_cpus(config).count();
  return static_cast<std::uint16_t>(config.cpus - std::min<std::size_t>(kept, config.cpus));
}

}  // namespace flurm::model

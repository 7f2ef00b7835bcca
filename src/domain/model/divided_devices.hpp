// model/divided_devices.hpp — the GPUs that jobs use through shards or MPS.
#pragma once
#include <set>
#include <span>

#include "model/gres.hpp"

namespace flurm::model {

/// `held`: on one node.
inline std::set<std::uint32_t> divided_devices(std::span<const GresShare> held) {
  std::set<std::uint32_t> devices;
  for (const GresShare& each : held)
    for (std::uint32_t device = 0; is_shared_gres(each.name) && device < each.device_count; ++device)
      if (each.shares_on(device) != 0) devices.insert(device);
  return devices;
}

}  // namespace flurm::model

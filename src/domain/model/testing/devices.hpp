// model/testing/devices.hpp — for tests: nodes with GPUs and shards, and the check that none is allocated twice.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "model/gres.hpp"
#include "model/job.hpp"

namespace flurm::model::test {

inline constexpr const char* kGresTypes = "gpu,shard";
inline constexpr std::uint32_t kGpusPerSocket = 2, kShardsPerGpu = 2;

/// The node's Gres= in slurm.conf.
inline std::string configured_gres(std::uint32_t sockets) {
  return fmt::format("gpu:{},shard:{}", sockets * kGpusPerSocket, sockets * kGpusPerSocket * kShardsPerGpu);
}

/// What its daemon reports.
inline std::vector<GresRecord> reported_gres(std::uint32_t sockets, std::uint32_t cores_per_socket, bool has_affinity) {
  const auto cores_of = [&](std::uint32_t socket) {
    return has_affinity ? fmt::format("{}-{}", socket * cores_per_socket, (socket + 1) * cores_per_socket - 1) : "";
  };
  std::vector<GresRecord> records;
  records.reserve(std::size_t{sockets} * (1 + kGpusPerSocket));
  for (std::uint32_t socket = 0; socket < sockets; ++socket)
    records.push_back({"gpu", "", kGpusPerSocket, gres_flag::has_file, cores_of(socket), ""});
  for (std::uint32_t gpu = 0; gpu < sockets * kGpusPerSocket; ++gpu)
    records.push_back(
        {"shard", "", kShardsPerGpu, gres_flag::has_file | gres_flag::shared, cores_of(gpu / kGpusPerSocket), ""});
  return records;
}

class DeviceUse {
 public:
  /// False if a GPU is then used beyond its shards. A whole GPU uses all of them.
  bool add(const NodeShare& share) {
    std::map<std::uint32_t, std::uint64_t> own;
    for (const GresShare& gres : share.gres)
      for (std::uint32_t gpu = 0; gpu < gres.device_count; ++gpu)
        if (has_device(gres.devices, gpu))  // an exclusive job has the GPUs and their shards
          own[gpu] = std::max(own[gpu], gres.name == "gpu" ? kShardsPerGpu : gres.shares_on(gpu));
    bool fits = true;
    for (const auto& [gpu, shards] : own) fits = (shards_[{share.node, gpu}] += shards) <= kShardsPerGpu && fits;
    return fits;
  }

 private:
  std::map<std::pair<NodeId, std::uint32_t>, std::uint64_t> shards_;
};

}  // namespace flurm::model::test

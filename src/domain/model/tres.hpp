// model/tres.hpp — resources by the names that accounting, billing and priorities count them by (TRES).
#pragma once
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/persistent_map.hpp"
#include "model/gres.hpp"
#include "model/job.hpp"
#include "model/partition.hpp"

namespace flurm::model {

/// What every cluster counts, in the order of its numbers, which begin with 1 (slurm 22.05 src/common/slurmdb_defs.h).
inline constexpr std::array<std::string_view, 8> kPlainTres{"cpu",     "mem",     "energy", "node",
                                                            "billing", "fs/disk", "vmem",   "pages"};

/// Resources in plain numbers.
struct Amounts {
  std::uint64_t cpus = 0, memory_mib = 0, nodes = 0;
  std::vector<GresCount> gres;
  std::string_view licenses;     ///< "a:2,b"
  std::uint64_t buffer_mib = 0;  ///< bb/lua
};

/// What a job gets that asks for all memory of its nodes, as far as it is known before it has them, MiB; 0: not known.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c _mem_per_node_part().
std::uint64_t memory_of_a_node(const Partition* partition, const PersistentMap<Node>& nodes);
/// What a job asks for. `node_memory_mib`: as above.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c job_set_req_tres(), job_get_tres_mem().
Amounts asked_amounts(const JobRequest& request, std::string_view gres_types, std::uint64_t node_memory_mib = 0);
/// The same with its burst buffer.
Amounts asked_amounts(const Job& job, std::string_view gres_types, std::uint64_t node_memory_mib = 0);
/// Of a burst buffer, whose pool is taken to count bytes; null: 0.
inline std::uint64_t buffer_mib(const BurstBuffer* buffer) { return buffer ? buffer->size >> 20 : 0; }
/// What a job with an allocation holds.
Amounts held_amounts(const Job& job);

/// What a node has for jobs, and a partition with all its nodes and the cluster's licenses.
Amounts configured_amounts(const Node& node, std::string_view gres_types);
Amounts configured_amounts(const Partition& partition, const PersistentMap<Node>& nodes, const Settings& settings);

/// Adds `more` to the count of its kind and type.
void add_gres(std::vector<GresCount>& sum, const GresCount& more);
/// Of "gpu", or of "gpu:tesla" alone.
std::uint64_t gres_count(const std::vector<GresCount>& counts, std::string_view name);
/// Of "cpu", "Mem" (MiB), "GRES/gpu:tesla", "license/matlab", "bb/lua" (MiB), in any case; 0 of what Amounts does not have.
std::uint64_t count_of(const Amounts& amounts, std::string_view name);

/// "CPU=1.5,Mem=0.25G,GRES/gpu=2" by name. A unit makes the weight that of so many, of memory and bb beginning with MiB.
std::vector<std::pair<std::string_view, double>> tres_weights(std::string_view text);

/// What the partition asks for so much (TRESBillingWeights): the CPUs where it has no weights, or there is none. With
/// PriorityFlags=MAX_TRES of what lies on nodes only the dearest. `priority_flags`: PriorityRule::flags.
/// Source: slurm 22.05 src/common/assoc_mgr.c assoc_mgr_tres_weighted().
double billing(const Amounts& amounts, const Partition* partition, std::uint16_t priority_flags);

}  // namespace flurm::model

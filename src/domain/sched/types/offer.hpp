// sched/types/offer.hpp — what is free in a partition, and the largest jobs that would start there at once.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "sched/types/plan.hpp"

namespace flurm::sched {

struct FreeResources {
  std::uint64_t nodes = 0, idle_nodes = 0, cpus = 0, memory_mib = 0;
  std::uint64_t node_memory_mib = 0;                                  ///< the most on one node
  std::map<std::pair<std::string, std::string>, std::uint64_t> gres;  ///< by kind and type

  /// An empty `type` stands for all.
  std::uint64_t gres_count(const std::string& name, const std::string& type) const;
};

/// It starts at once even at the end of the queue.
struct StartableJob {
  std::uint64_t count = 0;    ///< tasks of one CPU; or GPUs, if the smallest job has one
  std::uint32_t minutes = 0;  ///< the longest time limit; kInfinite32: any
  bool operator==(const StartableJob&) const = default;
};

/// The answer for a job that names one partition, and requests one CPU and perhaps one GPU for a minute.
struct StartOffer {
  FreeResources free;  ///< on the nodes in service that no reservation keeps from the job
  std::optional<StartableJob> on_one_node, largest;
  model::JobReason obstacle = model::JobReason::none;  ///< if not even the smallest job starts
};

/// `smallest` with `count` tasks or GPUs.
model::Job enlarged(model::Job smallest, const StartableJob& size, bool on_one_node);

}  // namespace flurm::sched

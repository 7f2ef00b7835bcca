// http_api/census.hpp — jobs and nodes, counted. An update costs what has changed since the last one.
#pragma once
#include <map>
#include <string>

#include "http_api/records.hpp"

namespace flurm::api {

/// Each task of an array is a job. For one thread at a time; holds on to the last state's jobs and nodes.
class Census {
 public:
  void update(const State& state);

  /// By partition and state. A job that waits in several partitions counts in its first.
  std::map<std::pair<std::string, std::string_view>, std::int64_t> jobs;
  std::map<model::JobReason, std::int64_t> reasons;  ///< of pending jobs
  std::int64_t running = 0, pending = 0;
  std::int64_t stalled = 0;                        ///< of the running jobs
  std::map<std::string_view, std::int64_t> nodes;  ///< by node_state()
  std::int64_t all_nodes = 0, nodes_with_jobs = 0;
  std::int64_t silent_nodes = 0, silent_nodes_with_jobs = 0;  ///< not responding
  std::int64_t faulty_nodes = 0;                              ///< drained because they cannot launch jobs
  Load allocated, idle, unavailable;

  std::int64_t nodes_in(std::string_view state) const { return nodes.contains(state) ? nodes.at(state) : 0; }

 private:
  struct CountedNode {
    std::string_view state;
    bool has_jobs = false, is_silent = false, is_faulty = false;
    Load all, used;
    std::int64_t withheld_gpus = 0;  ///< out of service, and without a job
  };
  void count(const model::Job& job, std::int64_t sign);
  void count(const CountedNode& node, std::int64_t sign);

  PersistentMap<model::Job> last_jobs_;
  PersistentMap<model::Node> last_nodes_;
  std::map<std::uint64_t, CountedNode> counted_;  // a node's GPUs follow from its jobs, which may have changed since
};

}  // namespace flurm::api

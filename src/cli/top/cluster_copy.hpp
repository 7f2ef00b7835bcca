// cli/top/cluster_copy.hpp — the jobs and nodes of a cluster, kept up to date from the controller's event stream.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::cli::top {

struct Job {
  std::string label, name, user, partition, state, reason, nodes;
  std::int64_t id = 0, cpus = 0, gpus = 0, tasks = 0;
  std::int64_t submit_time = 0, start_time = 0, end_time = 0;  ///< 0: none
  std::optional<std::int64_t> run_s, left_s;
  std::int64_t counted_at = 0;  ///< when those two held; 0: the job's clock is not running

  bool is_pending() const;
  bool is_running() const;
  bool operator==(const Job&) const = default;
};

struct Node {
  std::string state, reason;
  std::int64_t cpus = 0, cpus_used = 0, memory_mib = 0, memory_mib_used = 0, gpus = 0, gpus_used = 0;
};

class ClusterCopy {
 public:
  /// Any piece of the stream. Errors: corrupt.
  Result<void> receive(std::string_view bytes);
  /// The stream begins again. The jobs and nodes stay until it has.
  void disconnect();
  /// The controller's time. It stops while the jobs and nodes are old.
  std::int64_t now() const;

  std::string cluster, user;
  bool is_operator = false, sees_nodes = true, is_ready = false;
  std::uint64_t version = 0;  ///< grows with each event
  std::map<std::int64_t, Job> jobs;
  std::vector<std::pair<std::string, Node>> nodes;  ///< in the controller's order

 private:
  void apply(std::string_view name, std::string_view data);

  std::string incomplete_;
  std::int64_t clock_offset_s_ = 0, received_at_ = 0;
  std::map<std::string, std::size_t> columns_, node_index_;
};

}  // namespace flurm::cli::top

// ctld/health_monitor.hpp — collects the problems of this controller, and those of the others, which would affect a
// failover.
#pragma once
#include <map>
#include <string>
#include <vector>
#include "base/health.hpp"
#include "ctld/core.hpp"

namespace flurm::ctld {

/// Loop thread only; lives as long as the loop runs.
class HealthMonitor {
 public:
  /// Call after Core::open().
  explicit HealthMonitor(Core& core);

  /// Those of other controllers are up to two seconds old.
  std::vector<health::Problem> problems() const;

 private:
  struct Peer {
    std::uint32_t config_hash = 0;
    std::string problems;  // one per line
  };
  std::vector<health::Problem> own_problems() const;
  void add_peer_problems(std::vector<health::Problem>& all) const;
  io::Task<Result<std::string>> answer_peer() const;
  io::Task<> poll(cluster::Member member);

  Core& core_;
  std::map<std::string, Peer> peers_;  // by name
  io::Timer timer_;
};

}  // namespace flurm::ctld

// http_api/monitoring.hpp — how the cluster and this controller stand: for Prometheus, health checks and
// administrators. These read files, so they are not for the loop's thread.
#pragma once
#include "http_api/census.hpp"
#include "http_api/facts.hpp"

namespace flurm::api {

struct Observed {
  const State& state;
  const Census& census;
  const ProcessFacts& process;
  const Viewer& viewer;
};

/// In bytes.
struct Footprint {
  std::uint64_t memory = 0, log = 0, snapshots = 0, disk_free = 0;
};
Footprint footprint(const ProcessFacts& process);

enum class MetricsFormat : std::uint8_t { prometheus, open_metrics };
std::string metrics(const Observed& now, MetricsFormat format);

std::vector<health::Problem> health_problems(const Observed& now);
Report health(const Observed& now);
Report status(const Observed& now);
Report scheduler_status(const Observed& now);
Report inspection(const Observed& now);

}  // namespace flurm::api

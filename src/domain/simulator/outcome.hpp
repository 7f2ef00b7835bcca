// simulator/outcome.hpp — what happened to each job in a simulation.
#pragma once
#include <array>
#include <map>
#include <string>
#include <vector>

#include "base/types.hpp"

namespace flurm::simulator {

enum class Fate : std::uint8_t { never_started, rejected, completed, cut_short };

struct JobOutcome {
  Fate fate = Fate::never_started;
  std::string reason;  ///< unless it completed
  std::string partition, nodes;
  TimeS start, end;         ///< of its last run
  std::int64_t run_s = 0;   ///< of its last run, without suspensions
  std::int64_t wait_s = 0;  ///< eligible and pending, before all of its runs
  std::uint32_t preemptions = 0, promotions = 0;
  bool met_budget = false;  ///< A budget kept it pending, or rejected it.

  bool has_run() const { return fate == Fate::completed || fate == Fate::cut_short; }
};

/// A period in which a job was running.
struct Occupancy {
  std::size_t job = 0;  ///< its index
  TimeS begin, end;
  std::uint64_t cpus = 0;
  double gpus = 0;  ///< shards and MPS count as their fraction of a GPU
};

/// Of the runs that have ended by themselves or by an injected failure.
struct RunCounts {
  std::uint64_t runs = 0, failed = 0, failed_by_nodes = 0;
};
/// The lower bounds, in nodes, of the classes of Outcome::runs.
inline constexpr std::array<std::size_t, 4> kWidthClasses = {1, 2, 8, 64};

/// "Right" means that the node was bad.
struct NodeOutcome {
  std::size_t bad = 0, found = 0;
  std::size_t right_quarantines = 0, wrong_quarantines = 0, right_reports = 0, wrong_reports = 0;
  std::size_t checks = 0;
  std::int64_t longest_unchecked_s = 0;
};

struct Outcome {
  std::array<RunCounts, kWidthClasses.size()> runs{};
  std::uint64_t failed_cpu_s = 0;
  NodeOutcome nodes;
  std::vector<JobOutcome> jobs;  ///< in the order of the input
  std::vector<Occupancy> occupancy;
  std::uint64_t cpus = 0, gpus = 0;  ///< of the available nodes
  std::map<std::string, std::uint64_t> partition_cpus, partition_gpus;
};

}  // namespace flurm::simulator

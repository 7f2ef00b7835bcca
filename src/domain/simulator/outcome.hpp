// simulator/outcome.hpp — what happened to each job in a simulation.
#pragma once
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
  std::uint32_t preemptions = 0;

  bool has_run() const { return fate == Fate::completed || fate == Fate::cut_short; }
};

/// A period in which a job was running.
struct Occupancy {
  std::size_t job = 0;  ///< its index
  TimeS begin, end;
  std::uint64_t cpus = 0, gpus = 0;
};

struct Outcome {
  std::vector<JobOutcome> jobs;  ///< in the order of the input
  std::vector<Occupancy> occupancy;
  std::uint64_t cpus = 0, gpus = 0;  ///< of the available nodes
  std::map<std::string, std::uint64_t> partition_cpus;
};

}  // namespace flurm::simulator

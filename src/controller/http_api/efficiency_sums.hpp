// http_api/efficiency_sums.hpp — adds up what runs requested and used, by user, account and job name. Any thread.
#pragma once
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "state/accounting/peak_use.hpp"

namespace flurm::api {

/// Of one resource, in unit seconds.
struct UseOfRequest {
  double requested = 0;
  double measured = 0, used = 0;  ///< the part of `requested` whose use is known, and that use

  void add(std::uint64_t seconds, double units, std::optional<double> used_units);
  /// None if nothing was measured.
  std::optional<double> percent() const;
};

struct EfficiencySums {
  std::uint64_t runs = 0;
  UseOfRequest cpus, memory_gib, gpus, time;

  void add(const model::Job& job, const state::RunUse& run);
};

/// The request that would have done for the runs with one name and size.
struct SmallerRequest {
  std::string user, account, name;
  std::uint64_t runs = 0;
  std::string requested, advised;  ///< options of sbatch
  double weight = 0;               ///< of what the runs held, for ranking
};

class Efficiency {
 public:
  /// `job` is of a record that has ended, and has an allocation. `tasks`: of its largest step.
  void add(const model::Job& job, state::RunEnd end, std::uint64_t tasks);

  const EfficiencySums& total() const { return total_; }
  const std::map<std::string, EfficiencySums>& users() const { return users_; }
  const std::map<std::string, EfficiencySums>& accounts() const { return accounts_; }
  /// For the jobs that held most first.
  std::vector<SmallerRequest> advice() const;

 private:
  struct Kind {
    std::string user, account, name;
    std::uint64_t nodes, cpus, gpus;
    auto operator<=>(const Kind&) const = default;
  };
  struct Runs {
    state::PeakUse peak;
    std::uint64_t count = 0, run_s = 0, tasks = 0, most_cpu_s = 0;
    // of the run that was submitted last, so that a request that has been lowered gets no advice
    std::pair<TimeS, std::uint32_t> submitted;
    std::uint64_t limit_s = 0, node_mib = 0;
    bool has_memory_per_cpu = false;
  };
  static SmallerRequest smaller_request(const Kind& kind, const Runs& runs);

  EfficiencySums total_;
  std::map<std::string, EfficiencySums> users_, accounts_;
  std::map<Kind, Runs> kinds_;
};

}  // namespace flurm::api

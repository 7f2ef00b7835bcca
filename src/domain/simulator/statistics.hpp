// simulator/statistics.hpp — waits, slowdown and utilization of one or two simulations of the same jobs.
#pragma once
#include <array>
#include <optional>
#include <span>

#include "simulator/outcome.hpp"
#include "workload/workload.hpp"

namespace flurm::simulator {

/// Both are 0 without values. percentile() reorders them.
double mean(std::span<const double> values);
double percentile(std::span<double> values, std::size_t percent);

/// The upper bounds of Waits::histogram, whose last class has none.
inline constexpr std::array<double, 5> kWaitClassesS = {60, 600, 3600, 21'600, 86'400};

struct Waits {
  double mean_s = 0, median_s = 0, p95_s = 0, p99_s = 0, max_s = 0;
  double slowdown = 0;  ///< mean of turnaround time / run time, where the latter counts as at least 10 s
  std::array<std::size_t, kWaitClassesS.size() + 1> histogram{};
};

/// Waits cover only the jobs that ran in every scenario, so that rejecting jobs does not look like an improvement.
struct Group {
  std::string name;
  std::size_t jobs = 0;
  std::size_t earlier = 0, later = 0;  ///< wait at least a minute less, or more, in the last scenario than in the first
  std::vector<Waits> waits;            ///< by scenario, like the following
  std::vector<double> utilization;     ///< share of the cluster's CPU time; of a partition, of its own
  std::vector<double> gpu_utilization;  ///< likewise
  std::vector<std::size_t> not_run;     ///< rejected or never started

  double total_change_s() const { return (waits.back().mean_s - waits.front().mean_s) * static_cast<double>(jobs); }
};

struct Breakdown {
  std::string_view by;  ///< "partition", "account", "qos", "size", "gpus" or "user"
  std::vector<Group> groups;
};

struct ScenarioTotals {
  workload::Tallies rejected, never_started, cut_short;
  std::size_t preempted = 0, promoted = 0, held_by_budget = 0, rejected_by_budget = 0;
  std::optional<double> gpu_utilization;
  double gpus_idle_while_wanted = 0;  ///< share of the GPU time that was idle while pending jobs requested it
  std::vector<double> utilization, gpus_allocated, pending;  ///< means over equal parts of the period
};

/// The recorded waits, beside those of the same jobs in the first scenario.
struct Fidelity {
  std::size_t jobs = 0;
  Waits recorded, simulated;
  double mean_error_s = 0, median_error_s = 0;  ///< absolute, per job
};

struct Statistics {
  TimeS begin, end;  ///< from the first to the last submission; to the last end if most work comes after that,
                     ///< unless the cluster is busy before
  Group all;
  std::vector<Breakdown> breakdowns;
  std::vector<ScenarioTotals> totals;
  Fidelity fidelity;
};

/// There must be at least one measured job and one outcome.
Statistics summarize(std::span<const workload::Job> jobs, std::span<const Outcome> outcomes);

}  // namespace flurm::simulator

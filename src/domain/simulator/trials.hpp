// simulator/trials.hpp — repeats a simulation on slightly different input, to show what is only chance.
#pragma once
#include <span>
#include <vector>

#include "simulator/statistics.hpp"

namespace flurm::simulator {

/// Each run time changes by up to 1 %, and stays on its side of the time limit. The result depends only on `trial`.
std::vector<workload::Job> perturbed(std::span<const workload::Job> jobs, std::uint64_t trial);

/// One scenario's waits in each trial.
struct Trials {
  std::vector<Waits> waits;

  double mean_of(double Waits::* figure) const;
  double least(double Waits::* figure) const;
  double most(double Waits::* figure) const;
  /// Its mean wait is shorter in each of its trials than in any of the other's.
  bool is_clearly_below(const Trials& other) const { return most(&Waits::mean_s) < other.least(&Waits::mean_s); }
};

}  // namespace flurm::simulator

// simulator/forecasts.hpp — compares the start times that `flurm explain` gives with the simulated ones.
#pragma once
#include <array>

#include "sched/types/plan.hpp"
#include "simulator/outcome.hpp"
#include "simulator/scenario.hpp"

namespace flurm::simulator {

struct ForecastAccuracy {
  std::size_t jobs = 0, without_forecast = 0;
  double median_ratio = 0;  ///< of the forecast wait to the simulated one
  double mean_error_s = 0;  ///< absolute
  double late_share = 0;    ///< of jobs that started later than forecast
};

class ForecastSampler {
 public:
  /// Samples one in `interval` jobs.
  ForecastSampler(const Scenario& scenario, std::size_t interval);

  /// For Observer::on_waiting.
  void observe(std::size_t index, JobId job, const state::ClusterState& state);
  /// Of the start by time limits, and of the likely start.
  std::array<ForecastAccuracy, 2> accuracy(const Outcome& outcome) const;

 private:
  struct Sample {
    std::size_t index = 0;
    TimeS at, by_limits, likely;
  };

  ForecastAccuracy accuracy_of(TimeS Sample::* forecast, const Outcome& outcome) const;

  sched::Limits limits_;
  sched::Planner planner_;
  std::size_t interval_, seen_ = 0;
  std::vector<Sample> samples_;
};

}  // namespace flurm::simulator

// simulator/forecasts.cpp — see forecasts.hpp.
#include "simulator/forecasts.hpp"

#include <algorithm>
#include <cmath>

#include "sched/types/explain.hpp"
#include "simulator/statistics.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::simulator {

ForecastSampler::ForecastSampler(const Scenario& scenario, std::size_t interval)
    : limits_(ctld::scheduler_limits(*scenario.config, scenario.policy)), interval_(interval) {}

void ForecastSampler::observe(std::size_t index, JobId job, const state::ClusterState& state) {
  if (seen_++ % interval_ != 0) return;
  const sched::View view = ctld::scheduler_view(state);
  const TimeS by_limits = planner_.examine(view, limits_, job, state.now).forecast.value_or(sched::Forecast()).start;
  const TimeS likely = planner_.likely_start(view, limits_, job, state.now);
  samples_.push_back({index, state.now, by_limits, likely && (!by_limits || likely < by_limits) ? likely : by_limits});
}

std::array<ForecastAccuracy, 2> ForecastSampler::accuracy(const Outcome& outcome) const {
  return {accuracy_of(&Sample::by_limits, outcome), accuracy_of(&Sample::likely, outcome)};
}

ForecastAccuracy ForecastSampler::accuracy_of(TimeS Sample::* forecast, const Outcome& outcome) const {
  std::size_t missing = 0;
  std::vector<double> ratios, errors, late;
  for (const Sample& sample : samples_) {
    const JobOutcome& job = outcome.jobs[sample.index];
    if (job.start <= sample.at || job.preemptions != 0) continue;
    if (!(sample.*forecast)) {
      ++missing;
      continue;
    }
    const auto told = static_cast<double>(sample.*forecast - sample.at),
               real = static_cast<double>(job.start - sample.at);
    ratios.push_back(told / real);
    errors.push_back(std::abs(told - real));
    late.push_back(real > told ? 1 : 0);
  }
  return {ratios.size(), missing, percentile(ratios, 50), mean(errors), mean(late)};
}

}  // namespace flurm::simulator

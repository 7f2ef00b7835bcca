// simulator/trials.cpp — see trials.hpp.
#include "simulator/trials.hpp"

#include <algorithm>

#include "simulator/draw.hpp"

namespace flurm::simulator {

std::vector<workload::Job> perturbed(std::span<const workload::Job> jobs, std::uint64_t trial) {
  std::uint64_t index = 0;
  std::vector<workload::Job> changed(jobs.begin(), jobs.end());
  for (workload::Job& job : changed) {
    const std::int64_t limit_s = std::int64_t{job.request.time_limit} * 60;
    const auto per_10000 = static_cast<std::int64_t>(201 * drawn_from({trial, index++})) - 100;
    if (job.run_s < limit_s) job.run_s = std::min(job.run_s + job.run_s * per_10000 / 10'000, limit_s);
  }
  return changed;
}

double Trials::mean_of(double Waits::* figure) const {
  double sum = 0;
  for (const Waits& each : waits) sum += each.*figure;
  return sum / static_cast<double>(waits.size());
}

double Trials::least(double Waits::* figure) const { return std::ranges::min(waits, {}, figure).*figure; }
double Trials::most(double Waits::* figure) const { return std::ranges::max(waits, {}, figure).*figure; }

}  // namespace flurm::simulator

// simulator/statistics.cpp — see statistics.hpp.
#include "simulator/statistics.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <numeric>

#include "base/numbers.hpp"
#include "base/words.hpp"
#include "workload/text.hpp"

namespace flurm::simulator {
namespace {

using Indexes = std::vector<std::size_t>;

class WaitSamples {
 public:
  void add(std::int64_t wait_s, std::int64_t turnaround_s, std::int64_t run_s) {
    waits_.push_back(static_cast<double>(wait_s));
    slowdowns_.push_back(std::max(1.0, static_cast<double>(turnaround_s) / std::max(10.0, static_cast<double>(run_s))));
  }

  void add(const workload::Job& job, const JobOutcome& outcome) {
    add(outcome.wait_s, outcome.end - job.eligible, outcome.run_s);
  }

  Waits summary() {
    Waits out{mean(waits_),           percentile(waits_, 50),  percentile(waits_, 95),
              percentile(waits_, 99), percentile(waits_, 100), mean(slowdowns_)};
    for (const double wait : waits_)
      ++out.histogram[static_cast<std::size_t>(std::ranges::upper_bound(kWaitClassesS, wait) - kWaitClassesS.begin())];
    return out;
  }

 private:
  std::vector<double> waits_, slowdowns_;
};

/// Powers of four, right-aligned so that they sort by size.
std::string size_class(const workload::Request& request) {
  const std::string_view unit = request.cpus != 0 ? "CPU" : "node";
  std::uint64_t most = 1;
  while (most < std::max(request.cpus, request.nodes)) most *= 4;
  return fmt::format("{:>32}",
                     most == 1 ? fmt::format("1 {}", unit) : fmt::format("{}-{} {}s", most / 4 + 1, most, unit));
}

std::uint64_t requested_gpus(const workload::Request& request) {
  std::uint64_t gpus = 0;
  for (const auto& [name, count] : request.gres) gpus += name == "gpu" || name.starts_with("gpu:") ? count : 0;
  return gpus;
}

/// Powers of two.
std::string gpu_class(const workload::Request& request) {
  const std::uint64_t gpus = requested_gpus(request), most = std::bit_ceil(gpus);
  return gpus <= 2 ? fmt::format("{} GPU{}", gpus, gpus == 1 ? "" : "s")
                   : fmt::format("{}-{} GPUs", most / 2 + 1, most);
}

double share(auto part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

class Summarizer {
 public:
  Summarizer(std::span<const workload::Job> jobs, std::span<const Outcome> outcomes)
      : jobs_(jobs), outcomes_(outcomes) {
    for (std::size_t i = 0; i < jobs.size(); ++i)
      if (jobs[i].is_measured) measured_.push_back(i);
    choose_period();
    for (const Outcome& outcome : outcomes) {
      std::vector<double>& by_job = utilization_.emplace_back(jobs.size());
      std::vector<double>& gpus_by_job = gpu_utilization_.emplace_back(jobs.size());
      for (const Occupancy& each : outcome.occupancy) {
        spread({&by_job[each.job], 1}, each.begin, each.end, share(each.cpus, outcome.cpus));
        spread({&gpus_by_job[each.job], 1}, each.begin, each.end, share(each.gpus, outcome.gpus));
      }
    }
  }

  Statistics summary() const {
    Indexes all(jobs_.size());
    std::iota(all.begin(), all.end(), 0);
    Statistics out{.begin = begin_, .end = end_, .all = group("all", all), .fidelity = fidelity()};
    const auto partition = [&](std::size_t i) {
      const std::string& used = outcomes_.front().jobs[i].partition;
      return used.empty() ? jobs_[i].request.partition : used;
    };
    out.breakdowns = {breakdown("partition", partition),
                      breakdown("account", [&](std::size_t i) { return jobs_[i].request.account; }),
                      breakdown("qos", [&](std::size_t i) { return jobs_[i].request.qos; }),
                      breakdown("size", [&](std::size_t i) { return size_class(jobs_[i].request); }),
                      breakdown("gpus", [&](std::size_t i) { return gpu_class(jobs_[i].request); }),
                      breakdown("user", [&](std::size_t i) { return jobs_[i].request.user; })};
    for (Group& each : out.breakdowns.front().groups) scale_to_partition(each);
    for (const Outcome& outcome : outcomes_) out.totals.push_back(totals(outcome));
    return out;
  }

 private:
  void choose_period() {
    begin_ = jobs_[measured_.front()].submit;
    end_ = std::max(jobs_[measured_.back()].submit, begin_ + 1);
    TimeS last_end = end_;
    double later_minus_earlier = 0, cpus_busy_s = 0, gpus_busy_s = 0;
    for (const Outcome& outcome : outcomes_)
      for (const Occupancy& each : outcome.occupancy) {
        const TimeS split = std::clamp(end_, each.begin, each.end);
        later_minus_earlier +=
            static_cast<double>(each.cpus) * static_cast<double>((each.end - split) - (split - each.begin));
        last_end = std::max(last_end, each.end);
        const auto within_s = static_cast<double>(split - std::clamp(begin_, each.begin, split));
        cpus_busy_s += within_s * share(each.cpus, outcome.cpus);
        gpus_busy_s += within_s * share(each.gpus, outcome.gpus);
      }
    constexpr std::int64_t kShortestS = 600;
    const bool is_busy =
        2 * std::max(cpus_busy_s, gpus_busy_s) >= static_cast<double>((end_ - begin_) * std::ssize(outcomes_));
    if (later_minus_earlier > 0 && !(is_busy && end_ - begin_ >= kShortestS)) end_ = last_end;
  }

  /// Adds `value` to each equal part of the period, weighted by how much of that part lies between the two times.
  void spread(std::span<double> parts, TimeS from, TimeS to, double value) const {
    const auto position = [&](TimeS time) {
      return static_cast<double>(std::clamp(time, begin_, end_) - begin_) * static_cast<double>(parts.size()) /
             static_cast<double>(end_ - begin_);
    };
    const double first = position(from), last = position(to);
    for (auto i = static_cast<std::size_t>(first); i < parts.size() && static_cast<double>(i) < last; ++i)
      parts[i] += value * (std::min(last, static_cast<double>(i + 1)) - std::max(first, static_cast<double>(i)));
  }

  bool is_comparable(std::size_t i) const {
    return jobs_[i].is_measured &&
           std::ranges::all_of(outcomes_, [i](const Outcome& each) { return each.jobs[i].has_run(); });
  }

  Group group(std::string name, const Indexes& members) const {
    const std::size_t scenarios = outcomes_.size();
    Group out{.name = std::move(name),
              .utilization = std::vector<double>(scenarios),
              .gpu_utilization = std::vector<double>(scenarios),
              .not_run = Indexes(scenarios)};
    std::vector<WaitSamples> samples(scenarios);
    for (const std::size_t i : members) {
      for (std::size_t s = 0; s < scenarios; ++s) {
        out.utilization[s] += utilization_[s][i];
        out.gpu_utilization[s] += gpu_utilization_[s][i];
        out.not_run[s] += !outcomes_[s].jobs[i].has_run();
        if (is_comparable(i)) samples[s].add(jobs_[i], outcomes_[s].jobs[i]);
      }
      if (!is_comparable(i)) continue;
      const std::int64_t change_s = outcomes_.back().jobs[i].wait_s - outcomes_.front().jobs[i].wait_s;
      ++out.jobs;
      out.earlier += change_s <= -60;
      out.later += change_s >= 60;
    }
    for (WaitSamples& each : samples) out.waits.push_back(each.summary());
    return out;
  }

  Breakdown breakdown(std::string_view by, const std::function<std::string(std::size_t)>& name_of) const {
    std::map<std::string, Indexes> members;
    for (std::size_t i = 0; i < jobs_.size(); ++i) members[name_of(i)].push_back(i);
    Breakdown out{.by = by};
    for (const auto& [name, indexes] : members) out.groups.push_back(group(std::string(trimmed(name)), indexes));
    if (by == "gpus")
      std::ranges::sort(out.groups, {}, [](const Group& each) { return leading_number<std::uint64_t>(each.name); });
    if (by != "size" && by != "gpus") std::ranges::stable_sort(out.groups, std::greater(), &Group::jobs);
    return out;
  }

  void scale_to_partition(Group& partition) const {
    for (std::size_t s = 0; s < outcomes_.size(); ++s) {
      const auto own = outcomes_[s].partition_cpus.find(partition.name);
      if (own != outcomes_[s].partition_cpus.end()) partition.utilization[s] *= share(outcomes_[s].cpus, own->second);
      const auto gpus = outcomes_[s].partition_gpus.find(partition.name);
      if (gpus != outcomes_[s].partition_gpus.end())
        partition.gpu_utilization[s] *= share(outcomes_[s].gpus, gpus->second);
    }
  }

  double gpus_idle_while_wanted(const Outcome& outcome) const {
    std::map<TimeS, std::pair<double, double>> changes;  // of the GPUs that are allocated, and wanted
    for (const Occupancy& each : outcome.occupancy) {
      changes[each.begin].first += each.gpus;
      changes[each.end].first -= each.gpus;
    }
    for (std::size_t i = 0; i < jobs_.size(); ++i) {
      const JobOutcome& job = outcome.jobs[i];
      const auto gpus = static_cast<double>(job.has_run() ? requested_gpus(jobs_[i].request) : 0);
      changes[job.start - job.wait_s].second += gpus;
      changes[job.start].second -= gpus;
    }
    double idle = 0;
    double free = static_cast<double>(outcome.gpus), wanted = 0;
    TimeS since;
    for (const auto& [time, change] : changes) {
      spread({&idle, 1}, std::exchange(since, time), time, std::max(std::min(free, wanted), 0.0));
      free -= change.first;
      wanted += change.second;
    }
    return idle / static_cast<double>(outcome.gpus);
  }

  ScenarioTotals totals(const Outcome& outcome) const {
    constexpr std::size_t kParts = 120;
    const std::vector<double> zeros(kParts);
    ScenarioTotals out{.utilization = zeros, .gpus_allocated = zeros, .pending = zeros};
    if (outcome.gpus != 0) {
      out.gpu_utilization = 0;
      out.gpus_idle_while_wanted = gpus_idle_while_wanted(outcome);
    }
    for (const Occupancy& each : outcome.occupancy) {
      spread(out.utilization, each.begin, each.end, share(each.cpus, outcome.cpus));
      spread(out.gpus_allocated, each.begin, each.end, share(each.gpus, outcome.gpus));
      if (out.gpu_utilization) spread({&*out.gpu_utilization, 1}, each.begin, each.end, share(each.gpus, outcome.gpus));
    }
    for (std::size_t i = 0; i < jobs_.size(); ++i) {
      const JobOutcome& job = outcome.jobs[i];
      out.preempted += job.preemptions != 0;
      out.promoted += job.promotions != 0;
      (job.fate == Fate::rejected ? out.rejected_by_budget : out.held_by_budget) += job.met_budget;
      if (job.has_run()) spread(out.pending, job.start - job.wait_s, job.start, 1);
      if (job.fate == Fate::rejected) out.rejected[job.reason].add(jobs_[i].id);
      if (job.fate == Fate::never_started) out.never_started[job.reason].add(jobs_[i].id);
      if (job.fate == Fate::cut_short) out.cut_short[job.reason].add(jobs_[i].id);
    }
    return out;
  }

  Fidelity fidelity() const {
    WaitSamples recorded, simulated;
    std::vector<double> errors;
    for (const std::size_t i : measured_) {
      const workload::Job& job = jobs_[i];
      const JobOutcome& outcome = outcomes_.front().jobs[i];
      if (!job.recorded_start || !outcome.has_run()) continue;
      const std::int64_t wait_s = std::max<std::int64_t>(job.recorded_start - job.eligible, 0);
      recorded.add(wait_s, wait_s + job.run_s, job.run_s);
      simulated.add(job, outcome);
      errors.push_back(std::abs(static_cast<double>(outcome.wait_s - wait_s)));
    }
    return {errors.size(), recorded.summary(), simulated.summary(), mean(errors), percentile(errors, 50)};
  }

  std::span<const workload::Job> jobs_;
  std::span<const Outcome> outcomes_;
  Indexes measured_;
  TimeS begin_, end_;
  std::vector<std::vector<double>> utilization_, gpu_utilization_;  // by scenario and job
};

}  // namespace

double mean(std::span<const double> values) {
  return values.empty() ? 0 : std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
}

double percentile(std::span<double> values, std::size_t percent) {
  if (values.empty()) return 0;
  const auto nth = values.subspan(std::min(values.size() * percent / 100, values.size() - 1)).begin();
  std::ranges::nth_element(values, nth);
  return *nth;
}

Statistics summarize(std::span<const workload::Job> jobs, std::span<const Outcome> outcomes) {
  return Summarizer(jobs, outcomes).summary();
}

}  // namespace flurm::simulator

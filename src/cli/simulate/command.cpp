// cli/simulate/command.cpp — see command.hpp.
#include "cli/simulate/command.hpp"

#include <unistd.h>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "cli/output_file.hpp"
#include "cli/simulate/report.hpp"
#include "simulator/replay.hpp"

namespace flurm::cli {
namespace {

/// Draws on standard error, if that is a terminal.
class ProgressBar {
 public:
  ProgressBar(std::string_view label, std::size_t total) : label_(label), total_(total) {}
  ~ProgressBar() {
    if (is_terminal_) std::fputs("\r\033[K", stderr);
  }

  void show(std::size_t done) {
    constexpr std::size_t kWidth = 30;
    if (!is_terminal_ || Clock::now() < next_) return;
    next_ = Clock::now() + std::chrono::milliseconds(100);
    fmt::print(stderr, "\r{} [{:<{}}] {} of {} jobs", label_, std::string(kWidth * done / total_, '#'), kWidth, done,
               total_);
  }

 private:
  using Clock = std::chrono::steady_clock;

  std::string_view label_;
  std::size_t total_;
  bool is_terminal_ = isatty(STDERR_FILENO) != 0;
  Clock::time_point next_;
};

void run_variant(const Variant& variant, std::size_t forecast_interval, SimulationReport& report) {
  const Experiment& experiment = report.experiment;
  ProgressBar bar(variant.name, experiment.workload.jobs.size());
  simulator::ForecastSampler sampler(variant.scenario, forecast_interval);
  simulator::Observer observer{.on_progress = [&](std::size_t done) { bar.show(done); }};
  if (forecast_interval != 0) observer.on_waiting = std::bind_front(&simulator::ForecastSampler::observe, &sampler);
  report.outcomes.push_back(
      simulator::replay(variant.state, variant.scenario, experiment.workload.jobs, experiment.present, observer));
  if (forecast_interval != 0) report.forecasts.push_back(sampler.accuracy(report.outcomes.back()));
}

/// The first trial is the one that has run. Each compares the jobs that run in all variants.
void run_trials(std::size_t count, SimulationReport& report) {
  const Experiment& experiment = report.experiment;
  report.trials.resize(experiment.variants.size());
  for (std::size_t trial = 0; trial < count; ++trial) {
    const auto jobs = trial == 0 ? experiment.workload.jobs : simulator::perturbed(experiment.workload.jobs, trial);
    std::vector<simulator::Outcome> outcomes;
    for (const Variant& variant : std::span(experiment.variants).first(trial == 0 ? 0 : experiment.variants.size())) {
      const std::string label = fmt::format("trial {} of {}, {}", trial + 1, count, variant.name);
      ProgressBar bar(label, jobs.size());
      outcomes.push_back(simulator::replay(variant.state, variant.scenario, jobs, experiment.present,
                                           {.on_progress = [&](std::size_t done) { bar.show(done); }}));
    }
    const simulator::Statistics statistics = simulator::summarize(jobs, trial == 0 ? report.outcomes : outcomes);
    for (std::size_t i = 0; i < report.trials.size(); ++i) report.trials[i].waits.push_back(statistics.all.waits[i]);
  }
}

/// Suggests the order with the shortest mean wait, among those that gain more than the noise and 2 %, and do not make
/// the longest wait more than half as long again. Only the baseline and the best other one stay in the report.
void choose_order(SimulationReport& report) {
  using simulator::Waits;
  const auto& trials = report.trials;
  const auto is_better = [&](std::size_t i) {
    return trials[i].is_clearly_below(trials[0]) &&
           trials[i].mean_of(&Waits::mean_s) < 0.98 * trials[0].mean_of(&Waits::mean_s) &&
           trials[i].mean_of(&Waits::max_s) <= 1.5 * trials[0].mean_of(&Waits::max_s);
  };
  const auto rank = [&](std::size_t i) { return std::pair(!is_better(i), trials[i].mean_of(&Waits::mean_s)); };
  const std::size_t best = rank(1) <= rank(2) ? 1 : 2;
  for (std::size_t i = 0; i < trials.size(); ++i)
    report.orders.emplace_back(order_name(report.experiment.variants[i]), trials[i]);
  report.suggested_order = report.orders[is_better(best) ? best : 0].first;
  const auto drop_other = [&](auto& list) {
    if (!list.empty()) list.erase(list.begin() + (best == 1 ? 2 : 1));
  };
  drop_other(report.experiment.variants);
  drop_other(report.outcomes);
  drop_other(report.forecasts);
  drop_other(report.trials);
}

std::size_t trial_count(const SimulateOptions& options, const Experiment& experiment) {
  constexpr std::size_t kUsual = 5, kJobsMax = 30'000;
  if (options.trials != 0) return options.trials;
  return options.suggests || (experiment.variants.size() > 1 && experiment.workload.jobs.size() <= kJobsMax) ? kUsual
                                                                                                             : 1;
}

/// Fails before a long simulation, and never overwrites an input.
Result<void> check_outputs(const SimulateOptions& options, const std::string& slurm_conf) {
  std::vector<std::string> in_use{options.jobs, options.reservations, options.compare, slurm_conf};
  for (const auto* paths : {&options.accounts, &options.compare_accounts})
    in_use.insert(in_use.end(), paths->begin(), paths->end());
  for (const std::string& path : {options.report, options.schedule}) {
    if (path.empty()) continue;
    for (const std::string& other : in_use)
      if (std::error_code missing; std::filesystem::equivalent(path, other, missing))
        return fail(Errc::einval, "cannot write {}: another option uses that file", path);
    FLURM_TRY_VOID(write_output_file(path, "", true));
    in_use.push_back(path);
  }
  return {};
}

}  // namespace

Result<void> simulate(const SimulateOptions& options) {
  if (options.suggests && options.trials != 0 && options.trials < 3)
    return fail(Errc::einval, "--suggest needs at least 3 trials to tell a gain from chance");
  SimulationReport report;
  FLURM_TRY(report.experiment, prepare_experiment(options));
  FLURM_TRY_VOID(check_outputs(options, report.experiment.variants.front().description));
  for (const Variant& variant : report.experiment.variants) run_variant(variant, options.forecasts, report);
  if (const std::size_t trials = trial_count(options, report.experiment); trials > 1 || options.suggests)
    run_trials(trials, report);
  if (options.suggests) choose_order(report);
  const Variant &first = report.experiment.variants.front(), &last = report.experiment.variants.back();
  report.changes = simulator::changed_lines(first.lines, last.lines);
  std::ranges::move(simulator::changed_entities(first.state, last.state), std::back_inserter(report.changes));
  report.statistics = simulator::summarize(report.experiment.workload.jobs, report.outcomes);
  constexpr std::size_t kRowsInTerminal = 12;
  FLURM_TRY_VOID(print_output(options.json ? report_json(report) : as_text(report_sections(report, kRowsInTerminal))));
  if (!options.report.empty()) {
    FLURM_TRY_VOID(write_output_file(options.report, report_html(report)));
  }
  return options.schedule.empty() ? Result<void>() : write_output_file(options.schedule, schedule_csv(report));
}

}  // namespace flurm::cli

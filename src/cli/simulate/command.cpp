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
  SimulationReport report;
  FLURM_TRY(report.experiment, prepare_experiment(options));
  FLURM_TRY_VOID(check_outputs(options, report.experiment.variants.front().description));
  for (const Variant& variant : report.experiment.variants) run_variant(variant, options.forecasts, report);
  report.statistics = simulator::summarize(report.experiment.workload.jobs, report.outcomes);
  constexpr std::size_t kRowsInTerminal = 12;
  FLURM_TRY_VOID(print_output(options.json ? report_json(report) : as_text(report_sections(report, kRowsInTerminal))));
  if (!options.report.empty()) {
    FLURM_TRY_VOID(write_output_file(options.report, report_html(report)));
  }
  return options.schedule.empty() ? Result<void>() : write_output_file(options.schedule, schedule_csv(report));
}

}  // namespace flurm::cli

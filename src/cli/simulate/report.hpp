// cli/simulate/report.hpp — the results of `flurm simulate` in each output format.
#pragma once
#include "cli/simulate/document.hpp"
#include "cli/simulate/experiment.hpp"
#include "simulator/forecasts.hpp"
#include "simulator/setting_changes.hpp"
#include "simulator/trials.hpp"

namespace flurm::cli {

struct SimulationReport {
  Experiment experiment;
  std::vector<simulator::Outcome> outcomes;                           ///< by variant
  std::vector<std::array<simulator::ForecastAccuracy, 2>> forecasts;  ///< by variant, if requested
  simulator::Statistics statistics;
  std::vector<simulator::Trials> trials;  ///< by variant; empty after a single trial
  std::vector<simulator::SettingChange> changes;
  /// With --suggest, the baseline's first.
  std::vector<std::pair<std::string_view, simulator::Trials>> orders;
  std::string_view suggested_order;
};

inline bool has_gpus(const simulator::Statistics& statistics) {
  return statistics.totals.front().gpu_utilization || statistics.totals.back().gpu_utilization;
}

/// So many sections give the inputs and the result as a whole.
inline constexpr std::size_t kLeadingSections = 5;
/// Breakdowns show at most `rows_max` groups.
std::vector<Section> report_sections(const SimulationReport& report, std::size_t rows_max);

/// A page without scripts or external resources.
std::string report_html(const SimulationReport& report);
std::string report_json(const SimulationReport& report);
std::string schedule_csv(const SimulationReport& report);

}  // namespace flurm::cli

// cli/simulate/report.hpp — the results of `flurm simulate` in each output format.
#pragma once
#include "cli/simulate/document.hpp"
#include "cli/simulate/experiment.hpp"
#include "simulator/forecasts.hpp"
#include "simulator/statistics.hpp"

namespace flurm::cli {

struct SimulationReport {
  Experiment experiment;
  std::vector<simulator::Outcome> outcomes;                           ///< by variant
  std::vector<std::array<simulator::ForecastAccuracy, 2>> forecasts;  ///< by variant, if requested
  simulator::Statistics statistics;
};

/// The first two are the inputs and the summary. Breakdowns show at most `rows_max` groups.
std::vector<Section> report_sections(const SimulationReport& report, std::size_t rows_max);

/// A page without scripts or external resources.
std::string report_html(const SimulationReport& report);
std::string report_json(const SimulationReport& report);
std::string schedule_csv(const SimulationReport& report);

}  // namespace flurm::cli

// cli/simulate/experiment.hpp — the jobs and scenarios that the options of `flurm simulate` describe.
#pragma once
#include "cli/simulate/command.hpp"
#include "conf/lines.hpp"
#include "simulator/scenario.hpp"
#include "simulator/submitter.hpp"

namespace flurm::cli {

struct Variant {
  std::string name;  ///< "baseline" or "proposed"
  std::string description;
  simulator::Scenario scenario;
  state::ClusterState state;
  std::vector<conf::Line> lines{};
};

/// Its BackfillOrder.
std::string_view order_name(const Variant& variant);

struct Experiment {
  std::string source;
  workload::Workload workload;  ///< with the notes of all inputs
  std::vector<simulator::JobKey> present;
  std::vector<Variant> variants;
};

Result<Experiment> prepare_experiment(const SimulateOptions& options);

}  // namespace flurm::cli

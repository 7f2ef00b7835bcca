// recovery/evidence.hpp — weighs the outcomes of runs as evidence against their nodes and GPUs.
//
// Each node has a sequential likelihood ratio test (CUSUM) of "it fails jobs now and then" against "it is sound". A
// failure counts by how unlikely it was, given its user's own rate and the suspicion on the run's other nodes. The
// ratios are kept by user. Each user's is capped and the highest is left out, so that one user cannot add to a verdict.
//
// Each GPU has the same test, over the runs that had it. A failure that had all GPUs of a node cannot tell them apart,
// and counts only against the node. One that had a suspect GPU counts only against that.
//
// apply() runs this, so a change of its results needs a new state format. It uses only exactly rounded arithmetic.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "model/gpus.hpp"
#include "model/node_health.hpp"

namespace flurm::recovery {

struct WeighedRun {
  TimeS now;
  bool has_failed = false;
  bool is_outage = false;  ///< its node went down, which ends all runs there at once
  std::size_t cluster_nodes = 0;
  bool keeps_pauses = false;  ///< the state format has them
  TimeS submitted;
  JobId array;
};

struct NodeOfRun {
  std::string name;
  std::shared_ptr<const model::NodeHealth> health;  ///< null: nothing is known; replaced if it changes
  model::GpuNumbers gpus{};                         ///< that the run had there
  std::size_t gpus_in_service = 0;                  ///< of the node
};

struct UnitName {
  std::string node;
  std::uint32_t gpu = model::kWholeNode;
};

struct Weighing {
  std::string blamed_node;          ///< the likely cause of the failure; empty: none
  std::vector<UnitName> confirmed;  ///< units that the user avoids, now that a run has succeeded elsewhere
};

/// Whether the run says something about its nodes: it succeeded, or failed in a way that a node can cause.
bool is_evidence(const model::Job& job, model::Outcome outcome);

Weighing weigh_run(const WeighedRun& run, std::span<NodeOfRun> nodes, model::UserFailures& user);

/// For Weighing::confirmed.
void confirm(model::NodeHealth& health, std::uint32_t gpu, std::uint32_t user_id);

/// The failures of at least three users make the unit a suspect.
bool has_failed_jobs(const model::UnitHealth& health, TimeS now);

/// "7 runs of 3 users failed and 2 succeeded in 01:30:00"; empty without evidence.
std::string evidence_text(const model::UnitHealth& health, TimeS now);

void forget_evidence(model::UnitHealth& health);

}  // namespace flurm::recovery

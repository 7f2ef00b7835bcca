// admission/checks.hpp — the one list of checks that a job passes, when it is submitted and when it is updated.
#pragma once
#include <cstdint>
#include <vector>

#include "admission/admission.hpp"
#include "conf/config.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// The cluster and the sender. `planner` only caches work between calls.
struct CheckContext {
  const state::ClusterState& state;
  const conf::Config& config;
  sched::Planner& planner;
  const Owner& owner;  ///< of the job; an update needs it only if moves_job()
  bool is_slurm_user = false;
  bool is_operator = false;  ///< only for updates: a submission gets no exemptions
  TimeS now;
};

/// A job as it would be stored. The checks complete it.
struct Candidate {
  model::JobRequest request;
  Partitions partitions;                     ///< empty only for an existing job whose partitions are gone
  std::uint32_t asked_min_nodes = kNoVal32;  ///< before anything was derived
  std::uint32_t time_limit = kNoVal32;       ///< minutes, including a default
  std::uint32_t tasks = 1;                   ///< of its array
  state::ChargedTo charged_to;
  std::vector<model::Dependency> dependencies;
  bool has_started = false;
  bool is_test = false;  ///< --test-only
};

/// Whether the update changes something that decides which partitions admit the job.
bool moves_job(const state::UpdateJobs& update);

/// Errors: what Slurm rejects, with its codes.
Result<void> check_submitted(const CheckContext& context, Candidate& job);

/// `after` is `before` with the update applied. A job that already fails a check, because the cluster has changed since
/// its submission, can still be updated. Errors: what Slurm rejects, with its codes.
Result<void> check_updated(const CheckContext& context, const state::UpdateJobs& update, Candidate before,
                           Candidate& after);

}  // namespace flurm::ctld

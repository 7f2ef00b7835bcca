// admission/validate.hpp — from a job request to the command that submits it. It needs no running controller.
#pragma once
#include <cstdint>
#include <string_view>
#include <vector>

#include "admission/admission.hpp"
#include "conf/config.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

enum class Submission : std::uint8_t {
  batch,
  interactive,  ///< an allocation that a client holds
  will_run,     ///< it is only asked when the job would start
};

struct Submitter {
  Owner owner;                 ///< the job's user
  bool is_slurm_user = false;  ///< the sender is root or SlurmUser
  std::uint16_t version = 0;   ///< of the client's protocol
};

inline constexpr std::string_view kOnlyAdminsReboot = "rebooting of nodes is only allowed for admins";

/// What users may not ask for; the site's plugins may give it to them. Source: slurm 26.05 src/slurmctld/job_mgr.c
/// validate_job_create_req().
Result<void> within_rights(const state::ClusterState& state, wire::JobDesc& desc, bool is_operator,
                           bool is_administrator);

/// Returns the command that submits the job. Call it after within_rights() and the job_submit plugins. `planner` only
/// caches work between calls. Errors: what Slurm rejects, with its codes.
Result<state::SubmitJob> validate_job(const state::ClusterState& state, const conf::Config& config,
                                      sched::Planner& planner, wire::JobDesc& desc, const Submitter& from,
                                      Submission kind, TimeS now);

}  // namespace flurm::ctld

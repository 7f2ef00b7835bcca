// handlers/access/job_rights.hpp — who may do what to a job. tests/e2e/security/test_rights.py has the table.
#pragma once
#include <cstdint>

#include "handlers/context/controller.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// SlurmUser and root have all of these rights, and the job's user all but `suspend`.
enum class JobRight : std::uint8_t {
  manage,     ///< cancel, requeue, update: also operators, and coordinators of the job's account
  suspend,    ///< suspend, resume: the same others
  use_files,  ///< read its script, write files in its user's name: also operators
  speak_for,  ///< report the end of the job or of a step, signal a step, write into its output: nobody else
};

bool has_right(const Controller& c, std::uint32_t uid, JobRight right, const model::Job& job);

/// has_right() for the sender of a request; a refusal is logged.
bool permits(const Controller& c, const Call& call, JobRight right, const model::Job& job);

/// The sender may manage every record of the target: the tasks of one array can have different accounts.
bool permits_managing(const Controller& c, const Call& call, const state::ClusterState& state,
                      const state::Target& target);

/// The same for suspending and resuming, which includes the other components of a heterogeneous job.
bool permits_suspending(const Controller& c, const Call& call, const state::ClusterState& state,
                        const state::Target& target);

/// ScronParameters=explicit_scancel, for a request with these KILL_* flags.
inline bool protects_cron_job(const conf::Config& config, const model::Job& job, std::uint16_t flags,
                              std::uint16_t version) {
  constexpr std::uint16_t kNoCron = 1U << 9;  // clients before 24.05 state the opposite
  const bool is_explicit = version >= wire::v24_05 ? (flags & kill_flag::cron) != 0 : (flags & kNoCron) == 0;
  return job.cron && job.cron->comes_back && config.scron_params.explicit_scancel && !is_explicit;
}

}  // namespace flurm::ctld

// state_convert/handover.hpp — between the files of slurmctld's StateSaveLocation and our state, both ways. Pure.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "conf/config.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::handover {

/// Contents by the path below StateSaveLocation: "job_state", "hash.2/job.42/script", "crontab/crontab.1000".
using Files = std::map<std::string, std::string, std::less<>>;

/// The reason with which a node that was given to us is drained in Slurm. Such a drain is not taken over.
inline constexpr std::string_view kGivenReason = "given to FLURM";

enum class Part : std::uint8_t {
  all,
  without_scripts,  ///< for a copy to look at: no file below hash.N is needed
  without_jobs,     ///< reservations and usage alone, for jobs of ours beside Slurm's
};

/// The name service: Slurm's files have the users of jobs as numbers, and those of reservations as names. Without it
/// only the users of assoc_mgr_state are known.
struct People {
  std::function<std::string(std::uint32_t user)> name_of;
  std::function<std::optional<std::uint32_t>(const std::string& user)> id_of;
  std::function<std::vector<std::uint32_t>(const std::string& groups)> members_of;
};

struct Import {
  std::uint16_t protocol = 0;     ///< of the files
  TimeS written;                  ///< of job_state
  std::uint32_t next_job_id = 0;  ///< Slurm's
  std::size_t jobs = 0, steps = 0;
  /// To be applied in this order while Migration::phase is `adopting`; each fits into an entry of the log. After some
  /// of them, a new import of the same files leads to the same state.
  std::vector<state::Command> commands;
  std::vector<std::string> obstacles;  ///< "job 12: …": what would be lost or harmed; a take-over needs none
  std::vector<std::string> notes;      ///< what an administrator should know
};

/// What makes `state`, which is configured from the same slurm.conf and may have jobs and held nodes of its own, hold
/// what the files say as well. Errors: corrupt, with the file and the place; one byte left over is enough.
Result<Import> read_slurm(const Files& files, const state::ClusterState& state, const conf::Config& config, Part part,
                          const People& people = {});

/// All files that slurmctld of the protocol needs to go on with `state`. `former`: what it wrote last, without hash.N;
/// empty for a cluster that never had one. Errors: not_supported, with the job that this release could not hold.
Result<Files> write_slurm(const state::ClusterState& state, const conf::Config& config, std::uint16_t protocol,
                          const Files& former);

}  // namespace flurm::handover

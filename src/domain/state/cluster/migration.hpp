// state/cluster/migration.hpp — where a cluster stands on its way from Slurm or back (docs/start/migration.md).
//
// While slurmctld runs beside us, each job and each node belongs to exactly one of the two. The state holds only our
// own jobs; Slurm's come in at the take-over (state/cluster/adoption.hpp), and all go at the roll-back.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/types.hpp"
#include "model/job.hpp"

namespace flurm::state {

struct ClusterState;

struct Migration {
  /// Who gets new jobs.
  enum class Mode : std::uint8_t {
    standalone,  // there is no slurmctld
    shadow,      // Slurm
    active,      // we, in `partitions`
    primary,     // we
  };
  /// What is under way. It is in the log before it is done, so whoever leads next goes on with it.
  enum class Phase : std::uint8_t {
    none,
    stopping_slurm,  // nothing of Slurm's is ours yet
    adopting,        // its state is read and found good; parts of it may be in ours
    writing,         // our state is frozen and becomes Slurm's files
    awaiting_slurm,  // the files are Slurm's, and slurmctld is to be started
  };

  std::uint64_t revision = 0;  // counts changes; 0: the cluster never had to do with Slurm
  Mode mode = Mode::standalone;
  Phase phase = Phase::none;
  bool going_back = false;           // the take-over under way only gathers all jobs for a roll-back
  TimeS since;                       // of the mode and the phase
  std::uint16_t slurm_protocol = 0;  // of the site's slurmctld; 0: not known yet
  std::string slurm_host;            // numeric, since its name may come to mean us
  std::uint16_t slurm_port = 0;
  std::uint32_t first_job_id = 0;              // our numbers begin here, far from Slurm's; 0: we give out none
  std::vector<std::string> partitions;         // given to us
  std::vector<model::NodeId> given_nodes;      // ours once Slurm's jobs have left them; sorted
  std::vector<model::NodeId> held_nodes;       // ours now; sorted
  std::vector<std::string> closed_partitions;  // take no jobs in Slurm because we said so
  std::vector<std::string> paused_partitions;  // set down in Slurm for the takeover of a federation member
  std::string failure;                         // why the last step was given up

  bool beside_slurm() const { return mode != Mode::standalone; }
  /// Jobs are changing hands: nothing is planned, done or answered.
  bool frozen() const { return phase == Phase::stopping_slurm || phase == Phase::adopting || phase == Phase::writing; }
  bool operator==(const Migration&) const = default;
};
void fields(codec::Archive& ar, Migration& migration);

std::string_view name_of(Migration::Mode mode);
std::string_view name_of(Migration::Phase phase);
std::optional<Migration::Mode> migration_mode(std::string_view name);

/// Whether the cluster may go from where it stands to `to`. Errors: einval, with what is allowed.
Result<void> check_transition(const ClusterState& state, const Migration& to);
/// slurmctld runs beside us, and the number is none of ours.
bool is_slurms(const ClusterState& state, JobId job);
/// What has become of a dependency of our `job` on one of Slurm's, in a state that holds the jobs of both.
model::Dependency::State test_dependency(const ClusterState& both, const model::Job& job, model::Dependency dependency);

}  // namespace flurm::state

// noded/context/cred_state.hpp — slurmd's file "cred_state": the jobs whose prolog ran on this node, and those whose
// epilog did.
//
// Read at the start and written at each change, so that neither script runs again under the other daemon, however this
// one ends. Source: slurm 22.05 src/common/slurm_cred.c, 26.05 src/slurmd/slurmd/cred_context.c.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "base/types.hpp"
#include "noded/context/ended_jobs.hpp"

namespace flurm::noded {

class CredState {
 public:
  /// Reads the file, and tells `ended` of revoked jobs. What began before `booted_at` is forgotten. A file that cannot
  /// be read is logged, and taken for empty as slurmd does.
  void load(std::string path, EndedJobs& ended, TimeS booted_at, TimeS now);
  /// The file is wanted, by a slurmd that probably speaks this protocol. Counts only where none was found and nothing
  /// was said before; until then none is written.
  void keep_for(std::uint16_t version);

  /// The job's prolog has run, or it needs none.
  void began(std::uint32_t job_id, TimeS now);
  /// Its epilog has. Not before: a slurmd runs none for a job that it finds revoked. ordered_at: the controller's time.
  void ended(std::uint32_t job_id, TimeS ordered_at, TimeS now);
  /// Whether the job is between the two. started_at: of the run that is meant; 0: any.
  bool lives(std::uint32_t job_id, TimeS started_at = {}) const;

  /// How far the controller's clock may be ahead of the node's, where a run is known by nothing but its start.
  static constexpr std::int64_t kClockSlackS = 10;

 private:
  struct Job {
    TimeS revoked_at, known_at, expires_at;
  };
  void write(TimeS now);

  std::string path_;
  std::uint16_t version_ = 0;
  std::map<std::uint32_t, Job> jobs_;
};

}  // namespace flurm::noded

// state/accounting/recent_use.hpp — what each user's recent batch jobs have used, for the line of RequestAdvice.
#pragma once
#include <string>
#include <vector>

#include "state/accounting/peak_use.hpp"
#include "state/cluster_state.hpp"

namespace flurm::state {

struct SubmitJob;

/// Of one user.
struct RecentUse {
  static constexpr std::size_t kJobsMax = 16, kUsersMax = 2048;

  /// The runs with one name and size.
  struct Runs {
    std::uint32_t checksum = 0;  ///< of the name and the size
    TimeS last_end;
    PeakUse in_week, in_week_before;  ///< the week is that of `last_end`

    /// The runs of this week and the last.
    PeakUse recent(TimeS now) const;
  };

  std::uint32_t user_id = 0;
  std::vector<Runs> jobs;  ///< the latest first
};

/// Of a run that has ended. Does nothing without RequestAdvice.
void note_recent_use(ClusterState& state, const model::Job& job);

/// One line if the job's recent runs all used under half of their memory or time, and it requests as much again.
/// Otherwise empty. It costs one lookup. `gather_type`: JobAcctGatherType.
std::string request_advice(const ClusterState& state, const SubmitJob& job, std::string_view gather_type, TimeS now);

void fields(codec::Archive& ar, RecentUse::Runs& runs);
void fields(codec::Archive& ar, RecentUse& use);

}  // namespace flurm::state

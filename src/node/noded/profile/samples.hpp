// noded/profile/samples.hpp — samples with the items of Slurm's profiles. Times and counts are those since the previous
// sample, so the first one has none. Source: slurm 26.05 src/plugins/jobacct_gather/common/common_jag.c.
#pragma once
#include <map>

#include "exec/step_state.hpp"
#include "noded/profile/counters.hpp"

namespace flurm::noded {

class TaskSamples {
 public:
  /// One for each task that runs, and a last one for each that has exited.
  std::vector<exec::ProfileSample> take(const exec::StepState& state, TimeS now);

 private:
  struct Last {
    exec::StepUsage usage;
    TimeS at;
    bool ended = false;
  };
  std::map<std::uint32_t, Last> last_;  ///< by global task ID
};

exec::ProfileSample energy_sample(std::uint32_t watts, TimeS now);
exec::ProfileSample filesystem_sample(const TrafficCounters& before, const TrafficCounters& after, TimeS now);
exec::ProfileSample network_sample(const TrafficCounters& before, const TrafficCounters& after, TimeS now);

}  // namespace flurm::noded

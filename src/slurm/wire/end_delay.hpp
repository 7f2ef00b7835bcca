// wire/end_delay.hpp — how long ago a step ended, in a node's report that comes late.
//
// Slurm's completion messages have no time. The delay travels as an entry in the list of TRES of the step's usage,
// which Slurm's daemons and flurmctld up to 0.4.0 read and ignore. A delay does not depend on synchronized clocks.
#pragma once
#include <cstdint>
#include <optional>

#include "base/types.hpp"
#include "wire/msg/jobacct.hpp"

namespace flurm::wire {

/// Records that the step ended at `end`, unless that is 0 or was a moment ago. Replaces an earlier entry.
void set_end_delay(std::optional<JobAcctInfo>& usage, TimeS end, TimeS now);
/// When the step ended by the receiver's clock; 0 if the report is not late.
TimeS delayed_end(const std::optional<JobAcctInfo>& usage, TimeS now);

}  // namespace flurm::wire

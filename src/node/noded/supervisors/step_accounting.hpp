// noded/supervisors/step_accounting.hpp — what a step used, as Slurm's messages carry it.
#pragma once
#include <optional>

#include "exec/step_messages.hpp"
#include "wire/msg/jobacct.hpp"

namespace flurm::noded {

/// The static TRES, which every cluster has.
std::vector<wire::TresRec> accounted_tres();
/// Of one that runs: as last sampled. Extremes name the task; where the tasks' own shares are not known, the first one.
/// cluster_tres: begins with the static ones.
wire::JobAcctInfo step_accounting(const exec::StepState& state,
                                  const std::vector<wire::TresRec>& cluster_tres = accounted_tres());
/// The same, with the names of the TRES that sstat is to show.
wire::JobAcctInfo accounting_for_sstat(const exec::StepState& state, const std::vector<wire::TresRec>& cluster_tres);
/// Adds what other nodes of the step used. False, and nothing added: the two count different things.
bool add_accounting(std::optional<wire::JobAcctInfo>& sum, const std::optional<wire::JobAcctInfo>& more);

/// Usage alone, as it goes over the socket of a slurmstepd.
struct PackedUsage {
  std::optional<wire::JobAcctInfo> jobacct;
};
inline void fields(codec::Archive& ar, PackedUsage& m) { ar("jobacct", codec::present_u8(m.jobacct)); }

}  // namespace flurm::noded

// acct/limit_kinds.hpp — what kind of limit a pending reason (acct/limit_reason.hpp) stands for.
#pragma once
#include "acct/limit_reason.hpp"

namespace flurm::acct {

/// GrpTRES, GrpJobs and the other limits on all jobs of an association or a QOS together.
inline bool limits_a_group(std::uint32_t reason) { return limit_reason_name(reason).contains("Grp"); }

/// A limit on nodes, where it matters which of them a job has.
inline bool counts_nodes(std::uint32_t reason) { return limit_reason_name(reason).contains("Node"); }

/// A limit on minutes that jobs have used or may still use. It can admit a job later although no other has ended.
inline bool counts_minutes(std::uint32_t reason) {
  const std::string name = limit_reason_name(reason);
  return name.contains("GrpWall") || name.contains("RunMin") || (name.contains("Grp") && name.contains("Minutes"));
}

}  // namespace flurm::acct

// migrate/whose.hpp — whose matter a request is while slurmctld runs beside us.
#pragma once
#include "handlers/context/controller.hpp"

namespace flurm::migrate {

enum class Whose : std::uint8_t {
  ours,
  slurms,  ///< a question
  slurms_change,
  slurms_report,  ///< from a daemon, which may not read our answer
  list,           ///< of jobs, steps, nodes or partitions: both have a part
  both_settings,  ///< an administrator's change: done here, which checks his rights, and then there
  both_jobs,      ///< each does it for its own jobs
};

/// Errors: what neither can do, with words for the user.
Result<Whose> whose(ctld::Controller& controller, const state::ClusterState& ours, const ctld::Call& call);

/// A node sends it until it gets any answer.
bool is_node_report(wire::MsgType type);

}  // namespace flurm::migrate

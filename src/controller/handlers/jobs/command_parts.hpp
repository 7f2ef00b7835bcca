// handlers/jobs/command_parts.hpp — a command that changes many job records enters the log in parts.
//
// Every controller applies an entry on its event loop, and serves nobody meanwhile. Other commands and Raft's
// heartbeats pass between two parts.
#pragma once
#include <cstddef>
#include <cstdint>
#include <vector>

#include "handlers/audit/request_audit.hpp"
#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// An array of the default MaxArraySize fits into one part.
inline constexpr std::size_t kRecordsPerPart = 1024;

struct CommandParts {
  std::size_t records = 0;                        ///< that the command changes or creates
  std::vector<std::vector<state::Target>> parts;  ///< empty for at most `whole_max` records
};

/// `ends_jobs`: the command cancels them. The parts also reach tasks that start before they are applied.
CommandParts divide_targets(const state::ClusterState& state, const std::vector<state::Target>& targets, bool ends_jobs,
                            std::size_t whole_max = kRecordsPerPart);

/// Whether there is room for the waiting tasks that the command gives a record. Errors: disabled.
Result<void> check_room_for_change(const state::ClusterState& state, const state::Command& command);

/// Proposes a command that changes about `records` job records. Unless those are few, it waits for the user's turn.
/// Errors: as Replica::propose().
io::Task<Result<state::Reply>> propose_in_turn(Controller& c, std::uint32_t uid, std::size_t records,
                                               state::Command command);

/// Proposes any command; one that cancels, updates, requeues or suspends many jobs is divided. The reply is that of the
/// whole. Errors: as Replica::propose(); the parts before the error have taken effect.
io::Task<Result<state::Reply>> propose_in_parts(Controller& c, Audit audit, std::uint32_t uid, state::Command command);

}  // namespace flurm::ctld

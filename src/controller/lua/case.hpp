// lua/case.hpp — the job that a script is asked about, while it is.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "jobsubmit/messages.hpp"
#include "wire/msg/job_info.hpp"
#include "wire/msg/reservation.hpp"

struct lua_State;

namespace flurm::lua {

struct Case {
  jobsubmit::Question question;
  jobsubmit::Verdict verdict;  ///< its log and message grow while the script runs
  /// Asks the controller; none: there is no such thing, or it does not answer any more.
  std::function<std::optional<std::string>(jobsubmit::Ask)> ask;
  std::string kept;  ///< what a function gives back must outlive its own variables
};

/// Null between calls.
Case* current_case(lua_State* state);

/// The description of the current case's job, which the script may change.
void push_job(lua_State* state);
/// These move their records into Lua. The latter two push a table by name.
void push_record(lua_State* state, jobsubmit::JobRecords& records, std::size_t index);
void push_partitions(lua_State* state, std::vector<wire::PartitionInfo>& partitions);
void push_reservations(lua_State* state, std::vector<wire::ReserveInfo>& reservations);

}  // namespace flurm::lua

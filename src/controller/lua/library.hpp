// lua/library.hpp — the table `slurm` that scripts find: functions, constants, other jobs and reservations.
#pragma once
#include <string>

struct lua_State;

namespace flurm::lua {

struct Case;

/// Whom the functions of the state serve from now on; null while nothing is asked.
void set_case(lua_State* state, Case* now);

/// Makes the global `slurm`. Errors of Lua itself are thrown to whoever called this in protected mode.
void open_library(lua_State* state, const std::string& cluster_name);

}  // namespace flurm::lua

// lua/serialization.hpp — slurm.to_json(), from_json(), to_yaml() and from_yaml(). YAML is written in JSON's syntax.
#pragma once

struct lua_State;

namespace flurm::lua {

/// Lua functions with one argument. They raise an error for what cannot be converted.
int serialize(lua_State* state);
int deserialize(lua_State* state);

}  // namespace flurm::lua

// lua/dialect.hpp — what depends on the Slurm that a script was written for: its Lua version, and how GRES are spelled.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "wire/tres_text.hpp"

struct lua_State;

namespace flurm::lua {

struct Dialect {
  bool floats = false;                   ///< every number is a float, as in Slurm with Lua 5.3 or 5.4
  bool refuses_execute = false;          ///< the version is unknown, and so is what os.execute() should return
  std::optional<bool> slash;             ///< JobSubmitGresForm; none: as the script or the site's release suggests
  std::function<bool()> site_has_slash;  ///< the site's release is 23.11 or later
};

/// Of this process; set before a script is loaded.
Dialect& dialect();

/// Adds what Lua 5.1 has and later versions lack, and starts to look for GRES in the files that `state` loads.
/// Call it in protected mode.
void open_dialect(lua_State* state);

/// Called after the script has loaded. Returns whether it spells GRES both ways, so that the choice is a guess.
bool settle_gres_form(lua_State* state);

/// Pushes a stored TRES request in the script's form, or nil if it is empty.
void push_tres(lua_State* state, const std::string& text, wire::TresForm form);

}  // namespace flurm::lua

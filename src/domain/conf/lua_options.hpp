// conf/lua_options.hpp — the keys of flurm.conf that say how job_submit.lua runs.
#pragma once
#include <string>

namespace flurm::conf {

struct LuaOptions {
  std::string version;  ///< "5.1", "5.3" or "5.4": that of the script's Slurm; "compatible", or empty if unknown
  std::string gres_form = "auto";  ///< or "slash" (gres/gpu:2), "colon" (gres:gpu:2)
  bool operator==(const LuaOptions&) const = default;
};

}  // namespace flurm::conf

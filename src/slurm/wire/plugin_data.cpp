// wire/plugin_data.cpp — empty plugin data, as Slurm sends it.
#include "wire/plugin_data.hpp"

#include "base/slurm_releases.hpp"
#include "base/types.hpp"

namespace flurm::wire {

using codec::since, codec::until, codec::unused;

std::uint32_t select_plugin_or_default(std::uint32_t reported) {
  return reported == 0 || reported == kNoVal32 ? kSelectPlugin : reported;
}

std::uint32_t select_plugin_id(std::string_view select_type) {
  if (select_type == "select/cons_res") return 101;
  if (select_type == "select/linear") return 102;
  return select_type == "select/cons_tres" ? kSelectPlugin : 0;
}

void select_jobinfo(codec::Archive& ar) { ar("select_plugin_id", unused<std::uint32_t>(kSelectPlugin), until(v23_02)); }

void switch_stepinfo(codec::Archive& ar) {
  constexpr std::uint32_t kSwitchNone = 100;
  ar("switch_plugin_id", unused<std::uint32_t>(kSwitchNone), until(v23_11));
}

}  // namespace flurm::wire

// wire/plugin_data.hpp — the few bytes that Slurm's select and switch plugins put into messages when they have
// nothing to say, which is always so here: we are cons_tres without a switch plugin.
#pragma once
#include <string_view>

#include "codec/archive.hpp"

namespace flurm::wire {

/// select/cons_tres's number.
inline constexpr std::uint32_t kSelectPlugin = 109;
/// That of any SelectType (slurm 22.05 slurm/slurm.h enum select_plugin_type); 0: there is none of that name.
std::uint32_t select_plugin_id(std::string_view select_type);
/// For a cluster's record. Controllers since 24.05 do not report their plugin, but older clients need one.
std::uint32_t select_plugin_or_default(std::uint32_t reported);

/// Protocol 22.05 only: the plugin's number, and no data behind it. Other numbers are read and forgotten.
void select_jobinfo(codec::Archive& ar);

/// Of a step: a number until 23.02, then nothing. From 24.11 on, the data is in the credential.
void switch_stepinfo(codec::Archive& ar);

}  // namespace flurm::wire

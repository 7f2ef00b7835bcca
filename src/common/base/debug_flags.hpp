// base/debug_flags.hpp — DebugFlags: each flag names events of the log, which are then written whatever the level.
// Any thread.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "base/log.hpp"

namespace flurm {

struct DebugFlag {
  std::string_view name;
  unsigned bit;             ///< in Slurm's number
  std::string_view events;  ///< blanks between; "step.*" is all that begin so. Empty: it logs nothing
  std::string_view what;    ///< they tell, or why there are none
};
std::span<const DebugFlag> debug_flag_table();

/// Of this process. A change is logged, and so is each new flag that logs nothing.
void set_debug_flags(std::uint64_t flags);
std::uint64_t debug_flags();
/// Acts as a flag for the events replog.* and cluster.*, for which Slurm has none.
void trace_consensus(bool on);
/// Whether a flag that is set names the event.
bool is_flagged(std::string_view event);

/// An event that only a flag turns on; without it the fields are not even made.
#define FLURM_TRACE(event, ...)                                                                \
  do {                                                                                         \
    if (::flurm::is_flagged(event)) ::flurm::log(::flurm::Level::debug, event, {__VA_ARGS__}); \
  } while (0)

}  // namespace flurm

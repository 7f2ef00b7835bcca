// base/debug_flags_test.cpp — which events flags turn on; docs/reference/debug-flags.md is generated from their table.
#include "base/debug_flags.hpp"

#include "base/testing/printed_page.hpp"
#include "fmt/format.h"

namespace flurm {
namespace {

TEST(DebugFlags, name_whole_events_or_their_beginnings) {
  set_debug_flags(0b11);  // SelectType, Steps
  for (const char* event : {"trace.share", "step.created", "noded.step_launch"})
    EXPECT_TRUE(is_flagged(event)) << event;
  for (const char* event : {"trace.shares", "trace.job", "step"}) EXPECT_FALSE(is_flagged(event)) << event;
  set_debug_flags(0);
  EXPECT_FALSE(is_flagged("step.created"));
}

TEST(DebugFlags, page_is_what_the_table_says) {
  std::string page = R"(# Debug flags

A debug flag makes the daemons log a group of events, regardless of the log level.

| setting | applies to |
|---|---|
| `DebugFlags=Steps,Gres` in `slurm.conf` | controllers and nodes |
| `DebugFlags=DB_Job` in `slurmdbd.conf` | `flurmdbd`, which logs the events `db.*` and `dbd.*` |
| `scontrol setdebugflags +Steps -Gres` | the controller that handles the request; `scontrol show config` shows its flags |
| `scontrol setdebugflags +CPU_Bind nodes=n[1-4]` | the listed nodes, which log the events `noded.*`; not available in `scontrol` 22.05 |

Flags set with `scontrol` last until the next reconfiguration or restart. Names in one row share a bit in Slurm's
protocol. This page is generated from the table in `src/common/base/debug_flags.cpp`.

| flag | events | what is logged |
|---|---|---|
)";
  std::string silent =
      "\n## Flags that log nothing\n\nSetting one logs `log.flag_logs_nothing`.\n\n| flag | reason |\n|---|---|\n";
  for (const DebugFlag& flag : debug_flag_table()) {
    if (flag.events.empty())
      silent += fmt::format("| {} | {} |\n", flag.name, flag.what);
    else
      page += fmt::format("| {} | `{}` | {} |\n", flag.name, flag.events, flag.what);
  }
  expect_printed_page(FLURM_SOURCE_DIR "/docs/reference/debug-flags.md", page + silent);
}

}  // namespace
}  // namespace flurm

// ctld/crash_loop.hpp — recognizes a crash loop in the reports of io/crash_handler.hpp.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "base/types.hpp"

namespace flurm::ctld {

/// The line that a start appends after a crash. Each crash is acted on once, so a restart tries again.
inline constexpr std::string_view kRestartedLine = "restarted";

struct Crash {
  std::int64_t time = 0;
  int signal = 0;
  std::string activity, command;
  std::uint64_t entry = 0;
  JobId job{0};
};

struct CrashDiagnosis {
  std::optional<Crash> last;        ///< none: the previous run did not crash
  bool repeated = false;            ///< the crash before it had the same log entry, or the same job in the scheduler
  bool scheduler_unusable = false;  ///< it crashed five times in ten minutes
};

/// Ignores lines that it does not understand.
CrashDiagnosis diagnose_crashes(std::string_view reports);

}  // namespace flurm::ctld

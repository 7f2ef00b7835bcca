// io/crash_handler.hpp — writes a stack trace and the crash context when the process crashes.
#pragma once
#include <string>
#include "base/crash_context.hpp"

namespace flurm::crash {

/// Starts each report. The rest of that line is key=value fields, and the stack trace follows.
inline constexpr std::string_view kReportPrefix = "crashed ";

/// Reports are appended to `log_file`, or written to standard error if it is empty. The process still dies of the
/// signal. Call it again when the log moves.
void install_handler(const std::string& log_file);
/// Reports are also appended to this file.
void record_in(const std::string& file);

/// Sets this thread's context, and ensures that the handler runs even on a worker or after a stack overflow.
class Activity {
 public:
  explicit Activity(const Context& activity);
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;
  ~Activity() { context = {}; }
};

}  // namespace flurm::crash

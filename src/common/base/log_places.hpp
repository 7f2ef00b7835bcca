// base/log_places.hpp — what a site can ask of the log beside its file: syslog, the form of times, and a file for the
// scheduler. Any thread.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/log.hpp"

namespace flurm {

/// Events up to `level` go to syslog from now on, whatever the file gets. Nothing: only a log without a file does.
void log_copy_to_syslog(std::optional<Level> level);

/// LogTimeFormat, by Slurm's number; for the logs that are opened from now on.
void log_set_time_format(std::uint16_t format);

/// SlurmSchedLogFile; empty: none. False: it cannot be opened, and there is none. log_reopen() opens it again.
bool schedule_log_open(const std::string& file);
/// SlurmSchedLogLevel. False: there is no such file.
bool schedule_log_switch(bool on);
bool schedule_log_is_on();
/// Writes to that file alone, if it is switched on.
void schedule_log(std::string_view event, std::initializer_list<LogField> fields);

}  // namespace flurm

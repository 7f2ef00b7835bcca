// base/log.cpp — the only place that knows spdlog.
#include "base/log.hpp"

#include <fcntl.h>
#include <syslog.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <memory>
#include <mutex>
#include <vector>

#include "base/debug_flags.hpp"
#include "base/log_file.hpp"
#include "base/log_places.hpp"
#include "spdlog/details/file_helper.h"
#include "spdlog/pattern_formatter.h"
#include "spdlog/sinks/base_sink.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/spdlog.h"

namespace flurm {
namespace {

std::atomic<Level> current_level{Level::info};
std::mutex sink_mutex;
std::shared_ptr<spdlog::logger> sink;
std::string sink_program = "flurm", sink_file;
LogCopy sink_copy = LogCopy::none;
bool sink_on_stderr = true;
std::atomic<bool> sink_is_syslog = false;
std::atomic<std::optional<Level>> syslog_level;
std::atomic<std::uint16_t> time_format = 0;
std::shared_ptr<spdlog::logger> schedule_sink;
std::string schedule_file;
std::atomic<bool> schedule_on = false;

constexpr std::string_view kLevelNames[] = {"fatal", "error", "warn", "info", "verbose", "debug", "debug2"};

/// LogTimeFormat=clock: the microseconds of CPU time that this process has had.
struct CpuClock : spdlog::custom_flag_formatter {
  void format(const spdlog::details::log_msg&, const std::tm&, spdlog::memory_buf_t& out) override {
    fmt::format_to(std::back_inserter(out), "{}", std::clock());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<CpuClock>(); }
};

std::unique_ptr<spdlog::formatter> line_formatter() {
  // By Slurm's numbers: iso8601_ms, iso8601, rfc5424_ms, rfc5424, clock, short, thread_id.
  static constexpr const char* kTimes[] = {"%Y-%m-%dT%H:%M:%S.%e", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M:%S.%e%z",
                                           "%Y-%m-%dT%H:%M:%S%z",  "%*",                "%b %d %H:%M:%S",
                                           "%b %d %H:%M:%S.%f %t"};
  const std::size_t format = time_format;
  auto formatter = std::make_unique<spdlog::pattern_formatter>();
  formatter->add_flag<CpuClock>('*').set_pattern(std::string(kTimes[format < std::size(kTimes) ? format : 0]) +
                                                 " %n[%P] %v");
  return formatter;
}

/// Reopens its file when that was renamed or removed: a site's logrotate rule may only signal Slurm's daemons.
class FileSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit FileSink(const std::string& path) {
    std::error_code error;
    path_ = std::filesystem::absolute(path, error).string();
    create();
    open_file();
  }

 private:
  /// spdlog would create it for everybody to read.
  void create() const {
    if (const int fd = open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, new_log_mode(path_)); fd >= 0) close(fd);
  }

  void open_file() {
    spdlog::file_event_handlers handlers;
    handlers.after_open = [this](const std::string&, std::FILE* file) { fstat(fileno(file), &opened_); };
    auto file = std::make_unique<spdlog::details::file_helper>(handlers);
    file->open(path_);
    file_ = std::move(file);
  }

  void reopen_if_rotated() {
    struct stat named{};
    const bool rotated = stat(path_.c_str(), &named) == 0 ? named.st_ino != opened_.st_ino : errno == ENOENT;
    if (!rotated) return;
    create();
    try {
      if (access(path_.c_str(), W_OK) == 0) open_file();
    } catch (const spdlog::spdlog_ex&) {  // the old file stays in use
    }
  }

  void sink_it_(const spdlog::details::log_msg& message) override {
    if (std::chrono::abs(message.time - checked_) >= std::chrono::milliseconds(10)) {
      checked_ = message.time;
      reopen_if_rotated();
    }
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    file_->write(line);
  }

  void flush_() override { file_->flush(); }

  std::string path_;
  std::unique_ptr<spdlog::details::file_helper> file_;
  struct stat opened_{};
  spdlog::log_clock::time_point checked_;
};

std::shared_ptr<spdlog::logger> make_sink(const std::string& program, const std::string& file, LogCopy copy) {
  std::vector<spdlog::sink_ptr> places;
  try {
    if (!file.empty()) places.push_back(std::make_shared<FileSink>(file));
    if (file.empty() || copy == LogCopy::standard_error)
      places.push_back(std::make_shared<spdlog::sinks::stderr_sink_mt>());
  } catch (const spdlog::spdlog_ex&) {
    return nullptr;
  }
  auto made = std::make_shared<spdlog::logger>(program, places.begin(), places.end());
  made->set_formatter(line_formatter());
  made->flush_on(spdlog::level::trace);
  return made;
}

std::shared_ptr<spdlog::logger> current_sink() {
  std::lock_guard lock(sink_mutex);
  if (!sink) sink = make_sink(sink_program, "", LogCopy::none);
  return sink;
}

bool needs_quotes(const std::string& value) {
  const auto special = [](unsigned char c) { return c <= ' ' || c == 0x7f || c == '"' || c == '=' || c == '\\'; };
  return value.empty() || std::ranges::any_of(value, special);
}

void append_value(std::string& line, const std::string& value) {
  if (!needs_quotes(value)) {
    line += value;
    return;
  }
  line += '"';
  for (unsigned char c : value) {
    if (c == '"' || c == '\\') {
      line += '\\';
      line += static_cast<char>(c);
    } else if (c < 0x20 || c == 0x7f) {
      line += fmt::format("\\x{:02x}", c);
    } else {
      line += static_cast<char>(c);
    }
  }
  line += '"';
}

std::string line_of(Level level, std::string_view event, std::initializer_list<LogField> fields) {
  std::string line(kLevelNames[static_cast<int>(level)]);
  line += ' ';
  line += event;
  for (const LogField& field : fields) {
    line += ' ';
    line += field.key;
    line += '=';
    append_value(line, field.value);
  }
  return line;
}

void to_syslog(Level level, const std::string& line) {
  static constexpr int kPriorities[] = {LOG_CRIT, LOG_ERR, LOG_WARNING, LOG_INFO, LOG_INFO, LOG_DEBUG, LOG_DEBUG};
  static std::once_flag opened;
  std::call_once(opened, [] { openlog(program_invocation_short_name, LOG_PID, LOG_DAEMON); });
  syslog(kPriorities[static_cast<int>(level)], "%s", line.c_str());
}

}  // namespace

bool log_enabled(Level level) {
  return level <= current_level.load(std::memory_order_relaxed) || level <= syslog_level.load(std::memory_order_relaxed);
}
Level log_level() { return current_level; }
void log_set_level(Level level) { current_level = level; }

void log(Level level, std::string_view event, std::initializer_list<LogField> fields) {
  const bool wanted = level <= current_level.load(std::memory_order_relaxed) || is_flagged(event);
  const std::optional<Level> most = syslog_level.load(std::memory_order_relaxed);
  const bool for_sink = wanted && !sink_is_syslog, for_syslog = most ? level <= *most : wanted && sink_is_syslog;
  if (!for_sink && !for_syslog) return;
  const std::string line = line_of(level, event, fields);
  if (for_sink) current_sink()->info(line);
  if (for_syslog) to_syslog(level, line);
}

bool log_open(std::string_view program, const std::string& file, Level level, LogCopy copy) {
  auto made = make_sink(std::string(program), file, copy);
  if (!made) return false;
  std::lock_guard lock(sink_mutex);
  sink = std::move(made);
  sink_program = program;
  sink_file = file;
  sink_copy = copy;
  sink_is_syslog = false;
  sink_on_stderr = file.empty();
  current_level = level;
  return true;
}

void log_open_syslog(std::string_view program, Level level) {
  std::lock_guard lock(sink_mutex);
  sink.reset();
  sink_is_syslog = true;
  sink_program = program;
  sink_file.clear();
  sink_on_stderr = false;
  current_level = level;
}

bool log_on_stderr() {
  std::lock_guard lock(sink_mutex);
  return sink_on_stderr;
}

void log_reopen() {
  std::lock_guard lock(sink_mutex);
  if (!schedule_file.empty())
    if (auto made = make_sink(sink_program, schedule_file, LogCopy::none)) schedule_sink = std::move(made);
  if (sink_file.empty()) return;
  if (auto made = make_sink(sink_program, sink_file, sink_copy)) sink = std::move(made);
}

void log_copy_to_syslog(std::optional<Level> level) { syslog_level = level; }
void log_set_time_format(std::uint16_t format) { time_format = format; }

bool schedule_log_open(const std::string& file) {
  std::lock_guard lock(sink_mutex);
  schedule_file = file;
  schedule_sink = file.empty() ? nullptr : make_sink(sink_program, file, LogCopy::none);
  return file.empty() || schedule_sink;
}

bool schedule_log_switch(bool on) {
  std::lock_guard lock(sink_mutex);
  schedule_on = on && schedule_sink;
  return schedule_sink != nullptr;
}

bool schedule_log_is_on() { return schedule_on; }

void schedule_log(std::string_view event, std::initializer_list<LogField> fields) {
  std::unique_lock lock(sink_mutex);
  const auto to = schedule_on ? schedule_sink : nullptr;
  lock.unlock();
  if (to) to->info(line_of(Level::info, event, fields));
}

}  // namespace flurm

// base/log.cpp — the only place that knows spdlog.
#include "base/log.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "base/debug_flags.hpp"
#include "base/log_file.hpp"
#include "spdlog/sinks/basic_file_sink.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/sinks/syslog_sink.h"
#include "spdlog/spdlog.h"

namespace flurm {
namespace {

std::atomic<Level> current_level{Level::info};
std::mutex sink_mutex;
std::shared_ptr<spdlog::logger> sink;
std::string sink_program = "flurm", sink_file;
LogCopy sink_copy = LogCopy::none;
bool sink_on_stderr = true;

constexpr std::string_view kLevelNames[] = {"fatal", "error", "warn", "info", "verbose", "debug", "debug2"};

std::shared_ptr<spdlog::logger> make_sink(const std::string& program, const std::string& file, LogCopy copy) {
  std::vector<spdlog::sink_ptr> places;
  // spdlog would create it for everybody to read.
  if (!file.empty())
    if (const int fd = open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, new_log_mode(file)); fd >= 0) close(fd);
  try {
    if (!file.empty()) places.push_back(std::make_shared<spdlog::sinks::basic_file_sink_mt>(file));
    if (file.empty() || copy == LogCopy::standard_error)
      places.push_back(std::make_shared<spdlog::sinks::stderr_sink_mt>());
  } catch (const spdlog::spdlog_ex&) {
    return nullptr;
  }
  auto made = std::make_shared<spdlog::logger>(program, places.begin(), places.end());
  made->set_pattern("%Y-%m-%dT%H:%M:%S.%e %n[%P] %v");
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

}  // namespace

bool log_enabled(Level level) { return level <= current_level.load(std::memory_order_relaxed); }
Level log_level() { return current_level; }
void log_set_level(Level level) { current_level = level; }

void log(Level level, std::string_view event, std::initializer_list<LogField> fields) {
  if (!log_enabled(level) && !is_flagged(event)) return;
  std::string line(kLevelNames[static_cast<int>(level)]);
  line += ' ';
  line += event;
  for (const LogField& field : fields) {
    line += ' ';
    line += field.key;
    line += '=';
    append_value(line, field.value);
  }
  current_sink()->info(line);
}

bool log_open(std::string_view program, const std::string& file, Level level, LogCopy copy) {
  auto made = make_sink(std::string(program), file, copy);
  if (!made) return false;
  std::lock_guard lock(sink_mutex);
  sink = std::move(made);
  sink_program = program;
  sink_file = file;
  sink_copy = copy;
  sink_on_stderr = file.empty() || copy == LogCopy::standard_error;
  current_level = level;
  return true;
}

void log_open_syslog(std::string_view program, Level level) {
  const std::string name(program);
  auto made = std::make_shared<spdlog::logger>(
      name, std::make_shared<spdlog::sinks::syslog_sink_mt>(name, LOG_PID, LOG_DAEMON, false));
  std::lock_guard lock(sink_mutex);
  sink = std::move(made);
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
  if (sink_file.empty()) return;
  if (auto made = make_sink(sink_program, sink_file, sink_copy)) sink = std::move(made);
}

}  // namespace flurm

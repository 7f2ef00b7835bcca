// io/crash_handler.cpp — see crash_handler.hpp.
#include "io/crash_handler.hpp"

#include <execinfo.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>
#include <array>
#include <climits>
#include <csignal>
#include <ctime>
#include <span>
#include <tuple>
#include <vector>
#include "fmt/format.h"

namespace flurm::crash {
namespace {

constexpr std::array kSignals = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};

// The heap may be corrupt in the handler.
using Path = std::array<char, PATH_MAX>;
Path log_path{}, record_path{};
std::array<struct sigaction, NSIG> previous_actions{};
pid_t daemon_pid = 0;

void assign(Path& path, const std::string& text) { path[text.copy(path.data(), path.size() - 1)] = '\0'; }

void write_report(const Path& path, std::string_view line, std::span<void* const> frames) {
  constexpr int kFlags = O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY | O_CLOEXEC;
  const int fd = path[0] != '\0' ? open(path.data(), kFlags, 0600) : STDERR_FILENO;
  if (fd < 0 || write(fd, line.data(), line.size()) < 0) return;
  backtrace_symbols_fd(frames.data(), static_cast<int>(frames.size()), fd);
}

void report(int signal) {
  constexpr unsigned kWriteTimeoutS = 10;  // the log's file system may hang
  alarm(kWriteTimeoutS);
  std::array<char, 512> buffer{};
  const char* end = fmt::format_to_n(buffer.data(), buffer.size(),
                                     "{}time={} signal={} version=" FLURM_VERSION
                                     " activity={} entry={} command={} job={} check={:.200}\n",
                                     kReportPrefix, std::time(nullptr), signal, context.activity, context.entry,
                                     context.command, context.job, context.failed_check)
                        .out;
  const std::string_view line(buffer.data(), end);
  std::array<void*, 64> addresses{};
  const auto frames =
      std::span(addresses).first(static_cast<std::size_t>(backtrace(addresses.data(), addresses.size())));
  if (record_path[0] != '\0') write_report(record_path, line, frames);
  write_report(log_path, line, frames);
  alarm(0);
}

void handle(int signal, siginfo_t* info, void*) {
  sigaction(signal, &previous_actions[static_cast<std::size_t>(signal)], nullptr);
  if (getpid() == daemon_pid) report(signal);
  // A fault repeats by itself, which gives a core dump or a sanitizer the original context.
  if (info->si_code <= 0) std::ignore = raise(signal);
}

class ThreadSetup {
 public:
  ThreadSetup() {
    const stack_t stack{.ss_sp = memory_.data(), .ss_flags = 0, .ss_size = memory_.size()};
    sigaltstack(&stack, &previous_);
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : kSignals) sigaddset(&signals, signal);
    pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  }
  ThreadSetup(const ThreadSetup&) = delete;
  ThreadSetup& operator=(const ThreadSetup&) = delete;
  ~ThreadSetup() { sigaltstack(&previous_, nullptr); }

 private:
  std::vector<char> memory_ = std::vector<char>(std::size_t{64} << 10);
  stack_t previous_{};
};

void set_up_thread() { thread_local const ThreadSetup setup; }

}  // namespace

void install_handler(const std::string& log_file) {
  assign(log_path, log_file);
  if (std::exchange(daemon_pid, getpid()) != 0) return;
  void* frame = nullptr;
  backtrace(&frame, 1);  // the first call loads libgcc, which allocates
  set_up_thread();
  struct sigaction action{};
  action.sa_sigaction = handle;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (const int signal : kSignals) sigaction(signal, &action, &previous_actions[static_cast<std::size_t>(signal)]);
}

void record_in(const std::string& file) { assign(record_path, file); }

Activity::Activity(const Context& activity) {
  set_up_thread();
  context = activity;
}

}  // namespace flurm::crash

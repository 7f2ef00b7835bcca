// daemon/signals.cpp — see signals.hpp.
#include "daemon/signals.hpp"

#include <unistd.h>

#include <csignal>

#include "base/log.hpp"
#include "daemon/folders.hpp"

namespace flurm::daemon {
namespace {

// For handlers, which may come at any moment.
char pid_file_name[4096];
volatile std::sig_atomic_t asked_to_reread = 0, asked_to_reopen = 0;

void end_now(int) {
  if (pid_file_name[0]) remove_pid_file(pid_file_name);
  _exit(0);
}
void remember_reread(int) { asked_to_reread = 1; }
void remember_reopen(int) { asked_to_reopen = 1; }
void pass_over(int) {}  // unlike SIG_IGN not inherited by programs that we start

void handle(int number, void (*handler)(int)) {
  struct sigaction action{};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART;
  sigaction(number, &action, nullptr);
}

}  // namespace

void expect_signals(const std::string& pid_file) {
  pid_file_name[0] = '\0';
  if (pid_file.size() < sizeof pid_file_name)
    pid_file_name[pid_file.copy(pid_file_name, sizeof pid_file_name - 1)] = '\0';
  for (const int number : {SIGTERM, SIGINT, SIGQUIT}) handle(number, end_now);
  for (const int number : {SIGUSR1, SIGALRM, SIGXCPU, SIGPROF}) handle(number, pass_over);
  handle(SIGHUP, remember_reread);
  handle(SIGUSR2, remember_reopen);
  io::ignore_sigpipe();
}

Signals::Signals(io::Loop& loop, Actions actions) {
  const auto watch = [&](int number, std::function<void()> fn) {
    watches_.push_back(std::make_unique<io::SignalWatch>(loop, number, std::move(fn)));
  };
  for (const int number : {SIGTERM, SIGINT, SIGQUIT}) watch(number, actions.end);
  const auto reread = [reread = std::move(actions.reread)] {
    log_reopen();
    reread();
  };
  watch(SIGHUP, reread);
  watch(SIGUSR2, [] { log_reopen(); });
  if (actions.replace) watch(SIGUSR1, std::move(actions.replace));
  if (std::exchange(asked_to_reread, 0)) loop.post(reread);
  if (std::exchange(asked_to_reopen, 0)) log_reopen();
}

}  // namespace flurm::daemon

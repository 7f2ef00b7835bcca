// history_job NAME: the script or step of a job in a history. See histories/job_reports.py.
// It appends its variables and each signal that it gets to reports/NAME, and exits with the code that is written to the
// FIFO named NAME. Of these signals, only SIGTERM ends it.
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

// SIGCONT is missing, because signals that are pending together arrive by number, and it is always sent with another.
static const int kReported[] = {SIGHUP, SIGINT, SIGUSR1, SIGUSR2, SIGTERM};
// Slurm sends a warning and the SIGTERM after it on separate connections.
static const int kLingerMs = 250;

static FILE* begin_report(const char* name) {
  char path[256];
  snprintf(path, sizeof path, "../reports/%s", name);
  FILE* report = fopen(path, "a");
  if (!report) abort();
  fprintf(report, "run %d\n", getpid());
  for (char** each = environ; *each; ++each)
    if (!strncmp(*each, "SLURM", 5)) fprintf(report, "%s\n", *each);
  fflush(report);
  return report;
}

int main(int count, char** arguments) {
  if (count != 2) abort();
  sigset_t reported;
  sigemptyset(&reported);
  for (size_t i = 0; i < sizeof kReported / sizeof *kReported; ++i) sigaddset(&reported, kReported[i]);
  sigprocmask(SIG_BLOCK, &reported, 0);
  signal(SIGTSTP, SIG_IGN);
  FILE* report = begin_report(arguments[1]);
  mkfifo(arguments[1], 0600);
  struct pollfd sources[] = {{signalfd(-1, &reported, 0), POLLIN}, {open(arguments[1], O_RDWR), POLLIN}};
  for (int timeout = -1; poll(sources, 2, timeout);) {
    struct signalfd_siginfo received;
    char code[16] = "";
    if (sources[0].revents && read(sources[0].fd, &received, sizeof received) > 0) {
      fprintf(report, "signal %s\n", sigabbrev_np(received.ssi_signo));
      fflush(report);
      if (received.ssi_signo == SIGTERM) timeout = kLingerMs;
    } else if (sources[1].revents && read(sources[1].fd, code, sizeof code - 1) > 0) {
      return atoi(code);
    }
  }
  raise(SIGTERM);
  sigprocmask(SIG_UNBLOCK, &reported, 0);
  abort();
}

// io/detach.cpp — see detach.hpp.
#include "io/detach.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace flurm::io {
namespace {

struct Detached {
  bool done = false;
  int parent = -1;  // to whom settle() says so
};

Detached& detached() {
  static Detached state;
  return state;
}

/// Whoever started us has a patience of his own: systemd's ends after 90 s.
constexpr int kParentMs = 60'000;

[[noreturn]] void wait_for_child(pid_t child, int from_child) {
  pollfd said{.fd = from_child, .events = POLLIN, .revents = 0};
  if (poll(&said, 1, kParentMs) == 0) _exit(0);
  char word = 0;
  ssize_t size = 0;
  while ((size = read(from_child, &word, 1)) < 0 && errno == EINTR) {
  }
  if (size == 1) _exit(0);
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

}  // namespace

Result<void> detach() {
  if (detached().done) return {};
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return fail(Errc::io, "cannot create a pipe: {}", std::strerror(errno));
  const pid_t child = fork();
  if (child < 0) return fail(Errc::io, "cannot fork: {}", std::strerror(errno));
  if (child > 0) {
    close(ends[1]);
    wait_for_child(child, ends[0]);
  }
  close(ends[0]);
  detached() = {.done = true, .parent = ends[1]};
  setsid();
  if (const int null = open("/dev/null", O_RDWR | O_CLOEXEC); null >= 0) {
    dup2(null, 0);
    close(null);
  }
  return {};
}

void settle() {
  if (!is_unsettled()) return;
  if (const int null = open("/dev/null", O_RDWR | O_CLOEXEC); null >= 0) {
    for (int fd = 0; fd < 3; ++fd) dup2(null, fd);
    close(null);
  }
  (void)!write(detached().parent, "", 1);
  close(std::exchange(detached().parent, -1));
}

bool is_unsettled() { return detached().parent >= 0; }

}  // namespace flurm::io

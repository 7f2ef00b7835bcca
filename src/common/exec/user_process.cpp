// exec/user_process.cpp — see user_process.hpp. The child makes only system calls: the caller may have threads.
#include "exec/user_process.hpp"

#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <initializer_list>

#include "base/descriptors.hpp"
#include "exec/pass_fd.hpp"
#include "exec/process_tracker.hpp"
#include "exec/signal_actions.hpp"
#include "exec/spawn.hpp"

namespace flurm::exec {
namespace {

constexpr int kNotStarted = 127;

[[noreturn]] void exit_with_error(std::initializer_list<std::string_view> what) {
  const char* const reason = strerrordesc_np(errno);
  (void)write_all(2, kErrorLinePrefix);
  for (const std::string_view part : what) (void)write_all(2, part);
  for (const char* part : {": ", reason != nullptr ? reason : "unknown error", "\n"}) (void)write_all(2, part);
  _exit(kNotStarted);
}

/// Copies first, because a source may be one of the standard descriptors.
bool connect_streams(const std::array<int, 3>& streams) {
  const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  std::array<int, 3> copies{};
  for (std::size_t i = 0; i < copies.size(); ++i) copies[i] = fcntl(streams[i] < 0 ? null : streams[i], F_DUPFD, 3);
  for (std::size_t i = 0; i < copies.size(); ++i)
    if (dup2(copies[i], static_cast<int>(i)) < 0) return false;
  return true;
}

bool passes_gate(int gate) {
  char go = 0;
  ssize_t n = 0;
  while ((n = read(gate, &go, 1)) < 0 && errno == EINTR) {
  }
  return n == 1;
}

/// Descriptor 1 is the holder, until this replaces it.
void take_held_output() {
  char nothing = 0;
  int file = -1;
  (void)receive_with_fd(1, {&nothing, 1}, MSG_PEEK | MSG_DONTWAIT, file);
  if (file < 0) file = open("/dev/null", O_WRONLY);
  if (file < 0 || dup2(file, 1) < 0 || dup2(file, 2) < 0) _exit(kNotStarted);
  close(file);
}

AsUser prepare_child(const UserProcess& process, int gate) {
  process.own_session ? (void)setsid() : (void)setpgid(0, 0);
  if (!passes_gate(gate)) _exit(kNotStarted);
  set_default_signals();
  const int user_namespace = process.user_namespace < 0 ? -1 : fcntl(process.user_namespace, F_DUPFD, 3);
  const int mount_namespace = process.mount_namespace < 0 ? -1 : fcntl(process.mount_namespace, F_DUPFD, 3);
  std::array<int, 3> streams = process.streams;
  if (process.held_output >= 0) streams[1] = process.held_output;
  if (!connect_streams(streams)) _exit(kNotStarted);
  if (process.mount_namespace >= 0 && setns(mount_namespace, CLONE_NEWNS) != 0)
    exit_with_error({"cannot enter the job's mount namespace"});
  if (!close_descriptors_except({&user_namespace, 1}) || (process.user_namespace >= 0 && user_namespace < 0))
    exit_with_error({"cannot close descriptors"});
  const std::optional<AsUser> user = become_with_system_calls(process.user, user_namespace);
  if (!user) exit_with_error({"cannot become user ", process.user.name});
  if (user_namespace >= 0) close(user_namespace);
  if (process.held_output >= 0) take_held_output();
  return *user;
}

/// The child waits at a gate until it is held and in its cgroup.
Result<ProcessHandle> fork_as_user(const UserProcess& process, const std::function<int(AsUser)>& body) {
  FLURM_TRY(auto gate, socket_pair(SOCK_STREAM));
  const auto pid = process.is_hidden ? static_cast<pid_t>(syscall(SYS_clone, 0, 0, 0, 0, 0)) : fork();
  if (pid < 0) return fail(Errc::node_fork_failed, "fork: {}", std::strerror(errno));
  if (pid == 0) {
    gate[0].reset();
    _exit(body(prepare_child(process, gate[1].get())));
  }
  ProcessHandle child = ProcessHandle::open(pid);
  Result<void> placed;
  if (!child)
    placed = fail(Errc::node_fork_failed, "pidfd_open: {}", std::strerror(errno));
  else if (process.tracker != nullptr)
    placed = process.tracker->place(pid);
  if (placed) {
    (void)send(gate[0].get(), "", 1, MSG_NOSIGNAL);
    return child;
  }
  signal_child(pid, SIGKILL);
  waitpid(pid, nullptr, WNOHANG | __WALL);  // a frozen cgroup may keep it
  return fail(placed.error());
}

}  // namespace

Result<ProcessHandle> start_as_user(const UserProcess& process, const std::function<int(AsUser)>& body) {
  return fork_as_user(process, [&body, parent = getpid()](AsUser user) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);  // not earlier: a change of IDs clears it
    return getppid() == parent ? body(user) : kNotStarted;
  });
}

Result<ProcessHandle> start_as_user(const UserProcess& process, UserProgram program) {
  FLURM_CHECK(!process.is_hidden, "exec would make it an ordinary child");
  if (program.argv.empty()) program.argv.emplace_back(program.path.text());
  const std::vector<char*> argv = pointers_to(program.argv), env = pointers_to(program.env);
  return fork_as_user(process, [&](AsUser user) -> int {
    if (!program.work_dir.text().empty() && chdir(program.work_dir.c_str(user)) != 0) (void)!chdir("/tmp");
    execve(program.path.c_str(user), argv.data(), env.data());
    exit_with_error({"execve(", program.path.text(), ")"});
  });
}

Result<std::array<Fd, 2>> socket_pair(int type) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(Errc::node_fork_failed, "socketpair: {}", std::strerror(errno));
  return std::array{Fd(ends[0]), Fd(ends[1])};
}

bool hold_file(int socket, int file) { return send_with_fd(socket, "f", file) == 1; }

bool close_descriptors_except(std::span<const int> kept) {
  int first = 3;
  for (const int fd : kept) {
    if (fd > first && !close_descriptors(first, fd - 1)) return false;
    first = std::max(first, fd + 1);
  }
  return close_descriptors(first);
}

}  // namespace flurm::exec

// exec/spawn.cpp — see spawn.hpp.
#include "exec/spawn.hpp"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <spawn.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "exec/memory_file.hpp"

namespace flurm::exec {
namespace {

struct Attributes {
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  explicit Attributes(bool own_session) {
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attributes);
    sigset_t all, none;
    sigfillset(&all);
    sigemptyset(&none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, (own_session ? POSIX_SPAWN_SETSID : POSIX_SPAWN_SETPGROUP) | POSIX_SPAWN_SETSIGDEF |
                                              POSIX_SPAWN_SETSIGMASK);
  }
  Attributes(const Attributes&) = delete;
  ~Attributes() {
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
  }

  void connect(int fd, int target, int flags) {
    if (fd < 0) {
      posix_spawn_file_actions_addopen(&actions, target, "/dev/null", flags, 0);
    } else {
      posix_spawn_file_actions_adddup2(&actions, fd, target);
    }
  }
};

}  // namespace

std::vector<char*> pointers_to(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& each : strings) pointers.push_back(each.data());
  pointers.push_back(nullptr);
  return pointers;
}

Result<pid_t> spawn(const SpawnSpec& spec) {
  Attributes with(spec.own_session);
  with.connect(spec.stdin_fd, 0, O_RDONLY);
  with.connect(spec.stdout_fd, 1, O_WRONLY);
  with.connect(spec.stderr_fd, 2, O_WRONLY);
  posix_spawn_file_actions_addclosefrom_np(&with.actions, 3);  // libraries open files without close-on-exec
  std::vector<std::string> argv = spec.argv, env = spec.env;
  if (argv.empty()) argv.push_back(spec.program);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, spec.program.c_str(), &with.actions, &with.attributes, pointers_to(argv).data(),
                                pointers_to(env).data());
  if (error != 0) return fail(Errc::node_execve_failed, "{}: {}", spec.program, std::strerror(error));
  return pid;
}

Result<StartedScript> start_script(SpawnSpec spec) {
  FLURM_TRY(Fd output, memory_file("output"));
  fcntl(output.get(), F_SETFL, O_APPEND);
  spec.stdout_fd = spec.stderr_fd = output.get();
  FLURM_TRY(const pid_t pid, spawn(spec));
  return StartedScript{pid, std::move(output)};
}

std::string script_output(const Fd& output, std::size_t bytes_max) {
  const off_t end = lseek(output.get(), 0, SEEK_END);
  if (end <= 0) return {};
  const off_t start = end > static_cast<off_t>(bytes_max) ? end - static_cast<off_t>(bytes_max) : 0;
  std::string text(static_cast<std::size_t>(end - start), '\0');
  const ssize_t n = pread(output.get(), text.data(), text.size(), start);
  text.resize(n > 0 ? static_cast<std::size_t>(n) : 0);
  return text;
}

std::vector<std::string> matching_paths(const std::string& pattern) {
  std::vector<std::string> paths;
  glob_t found{};
  if (glob(pattern.c_str(), GLOB_NOCHECK, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return paths;
}

}  // namespace flurm::exec

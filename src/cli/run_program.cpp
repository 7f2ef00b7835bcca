// cli/run_program.cpp — see run_program.hpp.
#include "cli/run_program.hpp"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <cstring>
#include "fmt/format.h"

namespace flurm::cli {

Result<void> run_to_end(std::vector<std::string> words) {
  std::fflush(stdout);
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  posix_spawnattr_t manner;
  posix_spawnattr_init(&manner);
  posix_spawnattr_setflags(&manner, POSIX_SPAWN_SETSID);
  pid_t pid = 0;
  int status = 0;
  const int error = posix_spawn(&pid, words[0].c_str(), nullptr, &manner, argv.data(), environ);
  posix_spawnattr_destroy(&manner);
  if (error != 0) return fail(Errc::io, "{}: {}", words[0], std::strerror(error));
  if (waitpid(pid, &status, 0) != pid || status != 0) return fail(Errc::io, "'{}' failed", fmt::join(words, " "));
  return {};
}

}  // namespace flurm::cli

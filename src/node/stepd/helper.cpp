// stepd/helper.cpp — see helper.hpp.
#include "stepd/helper.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>

#include "exec/program.hpp"
#include "fmt/format.h"

namespace flurm::stepd {
namespace {

constexpr int kAnswerMs = 20'000;

}  // namespace

std::string helper_program(const char* name) {
  const std::string own = exec::own_program();
  return own.substr(0, own.rfind('/') + 1) + name;
}

Result<Helper> start_helper(const char* name, exec::UserProcess process, const OomShield& shield) {
  const std::string program = helper_program(name);
  if (access(program.c_str(), X_OK) != 0) return fail(Errc::node_fork_failed, "{}: {}", program, std::strerror(errno));
  FLURM_TRY(auto ends, exec::socket_pair(SOCK_STREAM));
  process.streams[0] = ends[1].get();
  FLURM_TRY(exec::ProcessHandle started, shield.without([&] {
    return exec::start_as_user(process, {.path = program, .argv = {name}, .env = {"PATH=/usr/bin:/bin"}});
  }));
  return Helper{std::move(ends[0]), std::move(started)};
}

Result<exec::StepFrameReader::Frame> first_answer(const Helper& helper, exec::StepFrameReader& reader,
                                                  const std::string& setup, const char* name) {
  const auto ended = [&] { return fail(Errc::node_fork_failed, "{} exited during startup", name); };
  const timeval patience{.tv_sec = kAnswerMs / 1000, .tv_usec = 0};  // its user can stop it
  (void)setsockopt(helper.socket.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  if (!exec::write_all(helper.socket.get(), setup)) return ended();
  // For the whole frame, because its user can send it byte by byte, and no request is served meanwhile.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(kAnswerMs);
  while (true) {
    FLURM_TRY(auto frame, reader.next());
    if (frame) return std::move(*frame);
    pollfd waiting{helper.socket.get(), POLLIN, 0};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0 || poll(&waiting, 1, static_cast<int>(left.count())) == 0)
      return fail(Errc::node_fork_failed, "timed out waiting for {} to start", name);
    char buffer[4096];
    const ssize_t n = read(helper.socket.get(), buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return ended();
    reader.add({buffer, static_cast<std::size_t>(n)});
  }
}

}  // namespace flurm::stepd

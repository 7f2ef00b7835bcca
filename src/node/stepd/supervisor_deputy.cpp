// stepd/supervisor_deputy.cpp — who speaks for the step while a slurmd has the node.
//
// slurmd expects a step to tell srun and the controller by itself. A supervisor knows neither their messages nor
// credentials, so that it starts fast: it calls a deputy (noded/deputy.hpp) when there first is something to tell, and
// treats it as its daemon until a flurmnd is back.
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "stepd/supervisor.hpp"

#include "base/descriptors.hpp"

namespace flurm::stepd {
namespace {

constexpr std::uint64_t kDeputyPauseMs = 5000;

/// Returns our end of its standard input. It becomes a child of our parent: all that descends from a supervisor counts
/// as the step's, and is signalled, measured and waited for.
Result<exec::Fd> start_deputy(const std::string& conf_file, const std::string& node, const std::string& log_file,
                              std::uint16_t version) {
  const std::string program = helper_program("flurmnd"), protocol = std::to_string(version);
  std::array<int, 2> ends{};
  if (access(program.c_str(), X_OK) != 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(Errc::node_fork_failed, "{}: {}", program, std::strerror(errno));
  exec::Fd ours(ends[0]);
  const exec::Fd theirs(ends[1]);
  std::vector<const char*> argv{"flurmnd", "--deputy", protocol.c_str(), "-f", conf_file.c_str(), "-N", node.c_str()};
  if (!log_file.empty()) argv.insert(argv.end(), {"-L", log_file.c_str()});
  argv.push_back(nullptr);
  const std::array<const char*, 2> env{"PATH=/usr/bin:/bin", nullptr};  // plugins may have put the user's into ours
  sigset_t none;
  sigemptyset(&none);
  const long pid = syscall(SYS_clone, CLONE_PARENT | CLONE_VFORK | SIGCHLD, 0, 0, 0, 0);
  if (pid < 0) return fail(Errc::node_fork_failed, "clone: {}", std::strerror(errno));
  if (pid > 0) return ours;
  setsid();
  sigprocmask(SIG_SETMASK, &none, nullptr);
  dup2(theirs.get(), 0);
  close_descriptors(3);
  execve(program.c_str(), const_cast<char**>(argv.data()), const_cast<char**>(env.data()));
  _exit(1);
}

}  // namespace

void Supervisor::note_slurmd(std::uint16_t version) {
  if (!has_deputy_ && std::ranges::any_of(connections_, &Connection::is_open)) return;
  if (std::exchange(slurmd_version_, version) == 0) log_line("slurmd now manages the node");
}

bool Supervisor::has_news() const {
  if (end_ || kill_wanted_ || (pmix_ && !pmix_->waiting().empty())) return true;
  const auto untold = [](const Task& task) { return task.state.exited && !task.state.told; };
  return !clients_.empty() && (!launch_told_ || std::ranges::any_of(tasks_, untold));
}

/// False: there is none, and none can be had now.
bool Supervisor::call_deputy() {
  if (has_deputy_ || slurmd_version_ == 0 || deputy_at_ms_ != 0) return has_deputy_;
  auto socket = start_deputy(conf_file_, launch_.node_name, launch_.log_file, slurmd_version_);
  if (!socket) {
    log_line("cannot start the step proxy: " + socket.error().text);
    deputy_at_ms_ = monotonic_ms() + kDeputyPauseMs;
    return false;
  }
  greet(std::move(*socket));
  has_deputy_ = true;
  return true;
}

/// It ends with its connection.
void Supervisor::dismiss_deputy() {
  if (!std::exchange(has_deputy_, false)) return;
  connections_.clear();
  if (api_) api_->hang_up_on_waiting();
}

void Supervisor::look_after_deputy() {
  if (slurmd_version_ == 0 || released_) return;
  if (deputy_at_ms_ <= monotonic_ms()) deputy_at_ms_ = 0;
  if (has_news()) call_deputy();
  if (!has_deputy_ || std::ranges::any_of(connections_, &Connection::is_open)) return;
  log_line("the step proxy exited before the step finished");
  dismiss_deputy();
  deputy_at_ms_ = monotonic_ms() + kDeputyPauseMs;
}

}  // namespace flurm::stepd

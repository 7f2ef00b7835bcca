// stepd/parts/streams.cpp — see streams.hpp.
#include "stepd/parts/streams.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <ctime>
#include <set>

#include "fmt/format.h"

namespace flurm::stepd {
namespace {

using exec::StreamKind;

constexpr int kClientConnectMs = 10'000, kWindowConnectMs = 2'000, kAttachConnectMs = 2'000;
/// How long a task's standard error may take for our own lines, and to be closed.
constexpr std::chrono::seconds kErrorFileTimeout{2};
/// How long clients may take to get what the tasks wrote last (slurm 22.05 slurmstepd/mgr.c, _wait_for_io).
constexpr std::uint64_t kDrainMs = 300'000, kDrainWhenKilledMs = 5'000, kDrainPauseMaxMs = 50;

/// Closing a holder releases the file in its queue, which waits for the file's server. Returns false on a timeout.
bool release_held_files(std::vector<exec::Fd> holders) {
  if (holders.empty()) return true;
  auto owned = std::make_unique<std::vector<exec::Fd>>(std::move(holders));
  const auto release = [](void* all) -> void* {
    delete static_cast<std::vector<exec::Fd>*>(all);
    return nullptr;
  };
  pthread_t thread{};
  if (pthread_create(&thread, nullptr, release, owned.get()) != 0) return true;  // then we have to risk it
  std::ignore = owned.release();
  timespec deadline{};
  clock_gettime(CLOCK_REALTIME, &deadline);
  deadline.tv_sec += kErrorFileTimeout.count();
  if (pthread_timedjoin_np(thread, nullptr, &deadline) == 0) return true;
  pthread_detach(thread);
  return false;
}

}  // namespace

Result<Pipe> make_pipe(std::uint32_t owner) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return fail(Errc::node_io_error, "pipe: {}", std::strerror(errno));
  if (geteuid() == 0) std::ignore = fchown(ends[0], owner, static_cast<gid_t>(-1));
  return Pipe{exec::Fd(ends[0]), exec::Fd(ends[1])};
}

void set_nonblocking(const exec::Fd& fd) { fcntl(fd.get(), F_SETFL, O_NONBLOCK); }

Result<void> Streams::prepare_task(exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends) {
  if (step_.launch.terminal) return connect_terminal(spec, task_ends);
  const exec::TaskLaunch& plan = step_.launch.tasks[spec.local_id];
  if (plan.in.kind == StreamKind::file) {
    spec.stdin_path = plan.in.path;
  } else {
    FLURM_TRY(Pipe pipe, make_pipe(step_.launch.user.uid));
    set_nonblocking(pipe.write);
    io_.add_input(plan.global_id, std::move(pipe.write));
    spec.stdin_fd = task_ends.emplace_back(std::move(pipe.read)).get();
  }
  FLURM_TRY_VOID(connect_output(IoType::stdout_data, spec, task_ends));
  FLURM_TRY_VOID(connect_output(IoType::stderr_data, spec, task_ends));
  if (spec.stderr_fd >= 0 || spec.stderr_path == "/dev/null" || (spec.local_id != 0 && !step_.has_epilogs())) return {};
  FLURM_TRY(auto ends, exec::socket_pair(SOCK_SEQPACKET));
  stderr_holders_[spec.local_id] = std::move(ends[0]);
  spec.stderr_holder = task_ends.emplace_back(std::move(ends[1])).get();
  return {};
}

Result<void> Streams::connect_output(IoType type, exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends) {
  const exec::TaskLaunch& plan = step_.launch.tasks[spec.local_id];
  const bool is_stdout = type == IoType::stdout_data;
  const exec::TaskStream& stream = is_stdout ? plan.out : plan.err;
  if (stream.kind == StreamKind::file) {
    (is_stdout ? spec.stdout_path : spec.stderr_path) = stream.path;
    return {};
  }
  FLURM_TRY(const int file, stream.kind == StreamKind::labelled ? labelled_file(stream.path) : -1);
  Pipe pipe;
  if (is_stdout && !step_.launch.line_buffered) {
    // On a terminal, programs write as they go rather than when a buffer is full.
    FLURM_TRY(TerminalPair terminal, open_terminal(step_.launch.user.uid, true));
    pipe = {std::move(terminal.master), std::move(terminal.slave)};
  } else {
    FLURM_TRY(pipe, make_pipe(step_.launch.user.uid));
  }
  set_nonblocking(pipe.read);
  io_.add_output(type, plan.global_id, static_cast<std::uint32_t>(spec.local_id), std::move(pipe.read), file);
  (is_stdout ? spec.stdout_fd : spec.stderr_fd) = task_ends.emplace_back(std::move(pipe.write)).get();
  return {};
}

/// --pty: the first task of the step has the terminal, and the others have no streams.
Result<void> Streams::connect_terminal(exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends) {
  const exec::StepLaunch& launch = step_.launch;
  if (launch.tasks[spec.local_id].global_id != 0) {
    spec.stdin_path = spec.stdout_path = spec.stderr_path = "/dev/null";
    return {};
  }
  FLURM_TRY(TerminalPair terminal, open_terminal(launch.user.uid, false));
  set_terminal_size(terminal.master.get(), launch.terminal->rows, launch.terminal->columns);
  spec.terminal = true;
  spec.stdin_fd = spec.stdout_fd = spec.stderr_fd = task_ends.emplace_back(std::move(terminal.slave)).get();
  const auto copy = [&] { return exec::Fd(fcntl(terminal.master.get(), F_DUPFD_CLOEXEC, 3)); };
  io_.add_input(0, copy());
  if (launch.client && launch.terminal->port != 0) {
    if (auto socket = connect_to(step_.host_of(*launch.client), launch.terminal->port, kWindowConnectMs))
      window_ = WindowWatch(std::move(*socket), copy());
    else
      step_.log(socket.error().text);
  }
  io_.add_output(IoType::stdout_data, 0, 0, std::move(terminal.master), -1);
  return {};
}

/// srun may have exited already. Then nobody gets the output, and the controller decides about the step. But an srun
/// that is only unreachable would take the step for a success without output.
Result<void> Streams::before_fork() {
  const std::optional<exec::StepClient>& client = step_.launch.client;
  if (!client || client->io_port == 0) return {};
  auto socket = connect_to(step_.host_of(*client), client->io_port, kClientConnectMs);
  if (!socket && !socket.error().text.ends_with(std::strerror(ECONNREFUSED))) return fail(socket.error());
  if (socket)
    io_.add_client(std::move(*socket), client->version, step_.launch.node_rank, client->io_key, false);
  else
    step_.log(socket.error().text);
  return {};
}

Errc Streams::attach(const exec::StepClient& client) {
  constexpr std::size_t kClientsMax = 64;
  if (step_.state.stage != exec::StepStage::running) return Errc::node_job_not_running;
  if (step_.state.clients.size() >= kClientsMax) return Errc::access_denied;
  if (client.io_port != 0) {
    auto socket = connect_to(step_.host_of(client), client.io_port, kAttachConnectMs);
    if (!socket) {
      step_.log(socket.error().text);
      return Errc::node_io_error;
    }
    io_.add_client(std::move(*socket), client.version, step_.launch.node_rank, client.io_key, true);
  }
  step_.state.clients.emplace_back(client).io_key.clear();
  return Errc::success;
}

exec::StepOutput Streams::output() const {
  if (step_.is_batch() || step_.is_extern() || step_.launch.terminal) return {};
  std::set<std::string_view> seen{"/dev/null"};
  exec::StepOutput output{.forwarded_at_ms = io_.last_output_ms(), .files = {}};
  for (const exec::TaskLaunch& task : step_.launch.tasks)
    for (const exec::TaskStream* stream : {&task.out, &task.err})
      if (stream->kind == StreamKind::file && seen.insert(stream->path.text()).second)
        output.files.push_back(stream->path);
  return output;
}

void Streams::add_waits(std::vector<pollfd>& waits) {
  first_wait_ = waits.size();
  waits.push_back(error_file_ ? error_file_->wait() : pollfd{-1, 0, 0});
  waits.push_back({window_.fd(), POLLIN, 0});
  io_.add_waits(waits, !holds_output_);
}

void Streams::handle(const std::vector<pollfd>& waits) {
  if (waits[first_wait_].revents != 0 && error_file_) error_file_->handle();
  io_.handle(waits);
  if (waits[first_wait_ + 1].revents != 0 && window_.read_available() && step_.pids.front() > 0)
    exec::signal_child(step_.pids.front(), SIGWINCH);
}

/// A writer keeps the step daemon's OOM protection: it runs no code of the user, and has to report the step's OOM kill.
Result<UserFile> Streams::start_writer(exec::UserProcess writer, const UserFile::Open& open) {
  FLURM_TRY(writer.tracker, confinement_.helper_cgroup(exec::HelperKind::writers));
  return UserFile::start(writer, *confinement_.tracker(), open);
}

/// Returns the number of the file. Several streams may go into one.
Result<int> Streams::labelled_file(const exec::UserPath& path) {
  const exec::StepLaunch& launch = step_.launch;
  const auto known = std::ranges::find(labelled_files_, path, &std::pair<exec::UserPath, int>::first);
  if (known != labelled_files_.end()) return known->second;
  FLURM_TRY(UserFile file, start_writer({.user = launch.user, .mount_namespace = containers_.mount_namespace()},
                                        [&](exec::AsUser user) {
                                          if (launch.umask) umask(static_cast<mode_t>(*launch.umask));
                                          return exec::open_output(path, user, launch.append);
                                        }));
  unsigned width = 1;
  for (std::size_t rest = launch.tasks.size() - 1; (rest /= 10) > 0;) ++width;
  const int number = static_cast<int>(io_.add_file(std::move(file), launch.labels ? width : 0, launch.label_offset));
  labelled_files_.emplace_back(path, number);
  return number;
}

Result<bool> Streams::are_files_open() const {
  bool are_open = true;
  for (const auto& [path, number] : labelled_files_) {
    if (const int error = io_.file_error(static_cast<std::size_t>(number)); error != 0)
      return fail(Errc::node_io_error, "Could not open output file {}: {}", path.text(), std::strerror(error));
    are_open = are_open && !io_.is_file_opening(static_cast<std::size_t>(number));
  }
  return are_open;
}

void Streams::tell_user(const std::string& text) {
  step_.log(text);
  write_to_user(std::string(exec::kErrorLinePrefix) + text);
}

void Streams::write_to_user(const std::string& line) {
  constexpr std::size_t kEarlyLinesMax = 1000;
  if (io_.write_line(line)) return;
  if (is_first_open_ && stderr_holders_.front())
    write_to_error_file(line);
  else if (step_.state.stage == exec::StepStage::starting && early_lines_.size() < kEarlyLinesMax)
    early_lines_.push_back(line);
}

void Streams::write_to_error_file(const std::string& line) {
  constexpr std::size_t kQueuedMax = 1U << 20;
  if (!error_file_ || error_file_->is_closed()) {
    auto started = start_writer({.user = step_.launch.user, .held_output = stderr_holder(0)},
                                [](exec::AsUser) { return STDOUT_FILENO; });
    if (!started) return step_.log("cannot write to the step's standard error: " + started.error().text);
    error_file_.emplace(std::move(*started));
  }
  if (error_file_->queued() > kQueuedMax) return;  // a full pipe, or a dead server
  error_file_->write(line + "\n");
  // The line must precede what a signal makes the task write. The user can cause any number of lines and read them
  // slowly, so the timeout is for all of them together.
  const auto since = UserFile::Clock::now();
  error_file_->wait_until(since + kErrorFileTimeout - waited_for_lines_);
  waited_for_lines_ += UserFile::Clock::now() - since;
}

void Streams::write_opening_lines() {
  if (!step_.launch.opening.empty()) write_to_user(step_.launch.opening);
  for (const std::string& line : std::exchange(early_lines_, {})) write_to_user(line);
  for (std::size_t i = 0; i < step_.launch.tasks.size(); ++i) {
    std::string report = step_.launch.tasks[i].cpu_bind_report;
    if (report.empty()) continue;
    for (auto mark = report.find("{}"); mark != std::string::npos; mark = report.find("{}"))
      report.replace(mark, 2, std::to_string(step_.state.tasks[i].pid));
    write_to_user(report);
  }
}

void Streams::limit_drain(std::uint64_t killed_at_ms) {
  is_drain_limited_ = true;
  drained_by_ms_ = killed_at_ms + kDrainWhenKilledMs;
}

void Streams::processes_gone() {
  io_.end_lines();
  if (!is_drain_limited_) drained_by_ms_ = monotonic_ms() + kDrainMs;
}

bool Streams::drain(bool others_are_done) {
  const std::uint64_t now = monotonic_ms();
  // A file server may come back, so output is only given up if the step's termination was requested.
  if (!is_drain_limited_ && io_.files_behind()) drained_by_ms_ = now + kDrainMs;
  if (expects_lost_clients_) io_.drop_unreachable_clients();
  drain_timer_.stop();
  bool must_poll = false;
  if ((io_.drained(must_poll) && others_are_done) || drained_by_ms_ <= now) return true;
  drain_pause_ms_ = std::min(drain_pause_ms_ * 2, kDrainPauseMaxMs);
  if (must_poll || expects_lost_clients_) drain_timer_.start(drain_pause_ms_);
  drain_timer_.start_by(drained_by_ms_);
  return false;
}

void Streams::finish() {
  drain_timer_.stop();
  if (error_file_) error_file_->close();
  const bool has_lines = !error_file_ || error_file_->wait_until(UserFile::Clock::now() + kErrorFileTimeout);
  error_file_.reset();
  std::vector<exec::Fd> holders;
  for (exec::Fd& holder : stderr_holders_)
    if (holder) holders.push_back(std::move(holder));
  files_are_done_ = release_held_files(std::move(holders)) && has_lines && !io_.files_behind();
  if (!files_are_done_) step_.log("timed out writing to an output file; the step's last output is lost");
  for (const auto& [path, number] : labelled_files_)
    if (const int error = io_.file_error(static_cast<std::size_t>(number)); error != 0)
      step_.log(fmt::format("output for {} is lost: {}", path.text(), std::strerror(error)));
  io_.close();
  window_.close();
}

}  // namespace flurm::stepd

// stepd/parts/streams.hpp — connects the tasks' standard streams to clients, files and terminals, and writes the step
// daemon's own messages to the user. StepIo moves the bytes.
#pragma once
#include "exec/step_output.hpp"
#include "stepd/parts/containers.hpp"
#include "stepd/step_io.hpp"

namespace flurm::stepd {

struct Pipe {
  exec::Fd read, write;
};
/// `owner` may open it again, as /dev/stdout. Container runtimes also require that. Errors: node_io_error.
Result<Pipe> make_pipe(std::uint32_t owner);
/// For a new pipe or terminal, which has no other flags.
void set_nonblocking(const exec::Fd& fd);

class Streams final : public StepPart {
 public:
  Streams(Step& step, Confinement& confinement, const Containers& containers)
      : step_(step), confinement_(confinement), containers_(containers) {}

  Result<void> prepare_task(exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends) override;
  Result<void> before_fork() override;
  void add_waits(std::vector<pollfd>& waits) override;
  void handle(const std::vector<pollfd>& waits) override;
  void processes_gone() override;
  void finish() override;

  /// Logs the text, and writes it as an error to the first task's standard error.
  void tell_user(const std::string& text);
  /// Only writes it there, as it is.
  void write_to_user(const std::string& line);
  bool has_labelled_files() const { return !labelled_files_.empty(); }
  /// Their writers open them, which takes as long as the file server needs. Errors: node_io_error.
  Result<bool> are_files_open() const;
  void first_task_opened() { is_first_open_ = true; }
  /// All tasks have opened their streams: writes the lines that were waiting for that.
  void write_opening_lines();
  /// While this is set, output stays in the pipes.
  void hold_output(bool holds) { holds_output_ = holds; }
  /// A socket that has the file of the task's standard error in its queue, or -1.
  int stderr_holder(std::size_t task) const { return stderr_holders_[task].get(); }
  Errc attach(const exec::StepClient& client);
  /// Empty for a script, whose files the controller knows, and for a terminal, on which somebody may only inspect the
  /// job.
  exec::StepOutput output() const;

  /// The step is killed at that time, and does not wait long for a client that reads nothing.
  void limit_drain(std::uint64_t killed_at_ms);
  /// The job was requeued or has lost a node, which may be that of srun.
  void expect_lost_clients() { expects_lost_clients_ = true; }
  /// Whether the output has been delivered and `others_are_done`, or the time for both is up. Otherwise it makes the
  /// loop wake up for the next call.
  bool drain(bool others_are_done);
  /// Whether a writer may still be blocked in a file. Labelled files are closed without a wait.
  bool may_hang() const { return !files_are_done_ || !labelled_files_.empty(); }

 private:
  Result<void> connect_output(IoType type, exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends);
  Result<void> connect_terminal(exec::TaskSpec& spec, std::vector<exec::Fd>& task_ends);
  Result<UserFile> start_writer(exec::UserProcess writer, const UserFile::Open& open);
  Result<int> labelled_file(const exec::UserPath& path);
  void write_to_error_file(const std::string& line);

  Step& step_;
  Confinement& confinement_;
  const Containers& containers_;
  StepIo io_{step_.launch.line_buffered};
  WindowWatch window_;
  std::vector<std::pair<exec::UserPath, int>> labelled_files_;  ///< with their numbers in io_
  std::vector<exec::Fd> stderr_holders_{step_.pids.size()};
  std::vector<std::string> early_lines_;          ///< for the user, while nothing takes them yet
  std::optional<UserFile> error_file_;            ///< for our own lines, from the first one on
  UserFile::Clock::duration waited_for_lines_{};  ///< in total
  std::size_t first_wait_ = 0;
  bool is_first_open_ = false, holds_output_ = false, files_are_done_ = true;
  bool is_drain_limited_ = false, expects_lost_clients_ = false;
  std::uint64_t drained_by_ms_ = 0, drain_pause_ms_ = 1;
  Timer drain_timer_{step_.timers};
};

}  // namespace flurm::stepd

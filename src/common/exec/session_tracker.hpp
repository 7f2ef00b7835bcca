// exec/session_tracker.hpp — tracking by descent: works everywhere, needs no privilege.
#pragma once
#include "exec/process_table.hpp"
#include "exec/process_tracker.hpp"

namespace flurm::exec {

/// Because the supervisor is a child subreaper, a process whose parent ends becomes the supervisor's child,
/// whatever session it moved to: the descendants are exactly the step.
class SessionTracker final : public ProcessTracker {
 public:
  Result<void> join(TaskIndex) override { return {}; }
  Result<void> adopt(pid_t pid) override;
  std::vector<pid_t> pids() override;
  std::vector<ProcessInfo> processes() override;
  void kill_all() override;
  void freeze() override;
  void thaw() override;

 private:
  struct Adopted {
    pid_t pid = 0;
    std::uint64_t start_ticks = 0;  ///< tells it from a later process of that number
  };
  std::vector<Adopted> adopted_;
};

}  // namespace flurm::exec

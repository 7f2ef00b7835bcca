// leader/jobs/stall_watch.hpp — samples the files of jobs that have a stall timeout, and reports those that have
// stalled.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/health.hpp"
#include "io/timer.hpp"
#include "leader/delivery.hpp"
#include "leader/jobs/job_files.hpp"
#include "recovery/stall.hpp"

namespace flurm::ctld {

/// Samples are not replicated: under a new leader, each job has its whole timeout again. Loop thread only.
class StallWatch {
 public:
  StallWatch(ControllerContext& context, Delivery& delivery);
  void start();
  void stop();

 private:
  using JobPtr = std::shared_ptr<const model::Job>;
  /// One stretch of a run without a suspension or a new timeout.
  struct Watch {
    std::uint32_t restart_count = 0;
    TimeS suspend_time;
    std::uint32_t timeout_s = 0;
    recovery::StallDetector detector;
    std::uint64_t due_ms = 0;
    std::uint64_t sampled_ms = 0;              ///< when the last sample ended
    std::optional<std::size_t> active_rank{};  ///< of a node on which the last sample found new output of a step
    bool is_busy = false;
    std::string logged_problem{};
    health::Condition fault{};
  };

  void beat();
  io::Task<> examine(JobPtr job, std::shared_ptr<Watch> watch);
  /// Whether a step has written output since the last sample. Errors: why that is unknown.
  static io::Task<Result<bool>> sample_steps(JobFiles& asked, std::size_t nodes, Watch& watch);
  /// The evidence of a stall; empty if there is none.
  io::Task<std::string> sample(JobPtr job, std::shared_ptr<Watch> watch);

  ControllerContext& context_;
  Delivery& delivery_;
  io::Timer timer_;
  /// A node reads four files of a user at a time.
  io::FairGate gate_{context_.loop, {.each_user = 3, .all = 64}};
  std::map<JobId, std::shared_ptr<Watch>> watches_;
};

}  // namespace flurm::ctld

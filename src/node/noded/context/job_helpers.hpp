// noded/context/job_helpers.hpp — processes that do something for a job's user outside its steps: write a broadcast
// file, read a bundle or an output file, run the login profile, clean up a container. The daemon does none of that.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "exec/job_helper_messages.hpp"
#include "io/event.hpp"
#include "io/process.hpp"
#include "noded/context/condition.hpp"

namespace flurm::noded {

/// One `flurmstepd --job-helper`. Its user can stop or kill its process, so every wait has a deadline. It is stopped
/// when it is destroyed.
class JobHelper {
 public:
  struct Control;
  explicit JobHelper(std::shared_ptr<Control> control) : control_(std::move(control)) {}
  JobHelper(JobHelper&&) = default;
  JobHelper& operator=(JobHelper&&) = delete;
  ~JobHelper();

  /// Of one that serves files; one request at a time. Errors: the operation's errno as the code, with its text;
  /// timed_out; error (the helper is gone).
  io::Task<Result<exec::FileResponse>> request(exec::FileRequest request, io::Deadline deadline);
  /// Appends to the file that was created last, in requests of a size that takes little of the job's memory.
  io::Task<Result<void>> append(std::string data, io::Deadline deadline);

  /// Of one that runs a program: all its output, once it and what it started have exited.
  /// A failure is logged with `kind`. Errors: timed_out; corrupt (more than `size_max` bytes).
  io::Task<Result<std::string>> run(std::string kind, std::size_t size_max, io::Deadline deadline);
  /// `token` is released when its processes are gone, which a hung file system can delay for ever.
  void keep_until_exit(std::shared_ptr<void> token);

 private:
  /// Stops it, and waits a few seconds at most. Returns why it or its program failed, or nothing.
  io::Task<std::string> finish();

  std::shared_ptr<Control> control_;
};

/// The helpers of all jobs. A job is not cleaned up while it has one. Loop thread only.
class JobHelpers {
 public:
  JobHelpers(io::Loop& loop, io::ChildWatch& children) : loop_(loop), children_(children), changed_(loop) {}

  /// program: flurmstepd. is_cleanup: stop() leaves it alone. Errors: node_fork_failed, node_execve_failed.
  Result<JobHelper> start(const std::string& program, const exec::HelperLaunch& launch, bool is_cleanup = false);
  /// While the result lives, the job counts as having a helper: for work that takes several.
  std::shared_ptr<void> reserve(std::uint32_t job_id);

  bool any(std::uint32_t job_id) const { return helpers_.contains(job_id); }
  /// The job is terminating.
  void stop(std::uint32_t job_id);
  /// Until none is left. One that was stopped and cannot be killed is given up after a few seconds.
  io::Task<void> finished(std::uint32_t job_id);

 private:
  using Table = std::multimap<std::uint32_t, std::shared_ptr<JobHelper::Control>>;  ///< null: not to be stopped
  std::shared_ptr<void> add(std::uint32_t job_id, std::shared_ptr<JobHelper::Control> control);

  io::Loop& loop_;
  io::ChildWatch& children_;
  Table helpers_;
  Condition changed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace flurm::noded

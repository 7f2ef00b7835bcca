// leader/jobs/job_files.hpp — asks a job's nodes about its files. On the loop's thread of any controller; arguments
// must outlive the tasks.
#pragma once
#include <limits>
#include <optional>
#include <string>

#include "io/event.hpp"
#include "leader/delivery.hpp"
#include "model/job.hpp"
#include "wire/job_monitor.hpp"

namespace flurm::ctld {

class JobFiles {
 public:
  JobFiles(ControllerContext& context, Delivery& delivery, const model::Job& job)
      : context_(context), delivery_(delivery), job_(job) {}

  /// `pattern`: as in --output; empty: the default output file. Errors: why the batch host has not responded.
  io::Task<Result<wire::JobOutputResponse>> tail(std::string pattern);

  struct Sample {
    std::uint64_t digest = 0;
    std::string paths;
    bool counts_steps = false;  ///< the job has had steps, and their output is progress too
  };
  /// Of the files that show the job's progress. Errors: why that is unknown; io if a file is the cause.
  io::Task<Result<Sample>> sample();

  /// The latest output that a node has found.
  struct StepOutput {
    std::uint64_t quiet_ms = std::numeric_limits<std::uint64_t>::max();  ///< as that node has reported
    std::uint64_t at_ms = 0;                                             ///< by our clock; not too early
    std::size_t rank = 0;                                                ///< of that node in the allocation
    std::optional<Error> problem;  ///< of the first node that may have missed output; io if a file is the cause
  };
  /// Asks `count` of the job's nodes at most, from the rank `first` on.
  io::Task<StepOutput> step_output(std::size_t first, std::size_t count);

  /// Asks the job's first `nodes_max` nodes. Errors: eagain if it waits for a file system or a device on one;
  /// communications_connection if one is not responding, which SlurmdTimeout settles.
  io::Task<Result<void>> check_waits(std::size_t nodes_max);

 private:
  io::Task<wire::UserFileRequest> request_for(std::string pattern);
  /// Adds the file to `files`. Returns whether it exists; it is an error if not, unless `may_be_missing`.
  io::Task<Result<bool>> sample_file(std::string pattern, bool may_be_missing, Sample& files);
  io::Task<> deliver_step_output(std::size_t rank, std::string request, io::OneShot<StepOutput> to);
  /// `older_type` is for a node of 0.4.0.
  template <class Response>
  io::Task<Result<Response>> ask_batch_host(wire::MsgType type, wire::MsgType older_type, std::string pattern);

  ControllerContext& context_;
  Delivery& delivery_;
  const model::Job& job_;
};

}  // namespace flurm::ctld

// leader/jobs/job_files.hpp — asks a job's nodes about its files. On the loop's thread of any controller; arguments
// must outlive the tasks.
#pragma once
#include <string>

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
  };
  /// Of the files that show the job's progress. Errors: why that is unknown; io if a file is the cause.
  io::Task<Result<Sample>> sample();

  /// Asks the job's first `nodes_max` nodes. Errors: eagain if it waits for a file system or a device on one;
  /// communications_connection if one is not responding, which SlurmdTimeout settles.
  io::Task<Result<void>> check_waits(std::size_t nodes_max);

 private:
  /// `older_type` is for a node of 0.4.0.
  template <class Response>
  io::Task<Result<Response>> ask_batch_host(wire::MsgType type, wire::MsgType older_type, std::string pattern);

  ControllerContext& context_;
  Delivery& delivery_;
  const model::Job& job_;
};

}  // namespace flurm::ctld

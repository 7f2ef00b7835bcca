// noded/monitor/output_reader.hpp — the output files of a batch job and its steps, read by a process of its user.
#pragma once
#include "io/clock.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Of any of the types that ask about a job's file. Errors: corrupt.
Result<wire::UserFileRequest> unpack_file_request(wire::MsgType type, std::string_view body, std::uint16_t version);

/// Each read has its own process, so a hung file system delays only the reads of the users who are on it.
class OutputReader {
 public:
  explicit OutputReader(NodeContext& node) : node_(node) {}
  io::Task<wire::JobOutputResponse> read(wire::UserFileRequest request) { return read(std::move(request), {}); }
  /// For the controller's detection of stalls. It is an error if the file is unchanged and could not have been written.
  io::Task<wire::JobProgressResponse> sample(wire::UserFileRequest request);
  /// The same for the output of the job's steps. The request's pattern is not used.
  io::Task<wire::StepOutputResponse> sample_steps(wire::UserFileRequest request);

 private:
  /// One of the reads that a user may have at a time, until the result is released. Errors: eagain.
  Result<std::shared_ptr<void>> take_slot(std::uint32_t uid);
  /// Updates the job's `outputs` from these files and those of its ended steps. Errors: why one cannot be judged.
  io::Task<Result<void>> read_step_files(wire::UserFileRequest request, NodeJobPtr job, StepOutputs::Paths running);
  /// `needs_write_test` gets what was read.
  io::Task<wire::JobOutputResponse> read(wire::UserFileRequest request,
                                         std::function<bool(const wire::JobOutputResponse&)> needs_write_test);

  NodeContext& node_;
  const std::uint64_t started_at_ms_ = io::monotonic_ms();                  ///< steps that ended before are unknown
  std::multimap<std::uint32_t, std::weak_ptr<void>> reads_;                 ///< by UID; one that has ended is expired
  std::map<std::pair<std::uint32_t, std::string>, std::uint64_t> digests_;  ///< of the last samples, by job and path
};

}  // namespace flurm::noded

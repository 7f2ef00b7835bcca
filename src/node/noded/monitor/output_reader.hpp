// noded/monitor/output_reader.hpp — the end of a batch job's output file, read by a process of its user.
#pragma once
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Each read has its own process, so a hung file system delays only the reads of the users who are on it.
class OutputReader {
 public:
  explicit OutputReader(NodeContext& node) : node_(node) {}
  io::Task<wire::JobOutputResponse> read(wire::JobOutputRequest request);
  /// For the controller's detection of stalls.
  io::Task<wire::JobProgressResponse> sample(wire::JobOutputRequest request);

 private:
  NodeContext& node_;
  std::multimap<std::uint32_t, std::weak_ptr<void>> reads_;  ///< by UID; one that has ended is expired
};

}  // namespace flurm::noded

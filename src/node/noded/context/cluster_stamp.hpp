// noded/context/cluster_stamp.hpp — remembers in the spool for which state of which cluster this node has worked.
#pragma once
#include <string>
#include <string_view>

#include "rpc/message.hpp"

namespace flurm::noded {

class ClusterStamp {
 public:
  /// Without a spool directory, the stamp is kept in memory only.
  explicit ClusterStamp(const std::string& spool_directory);

  const std::string& text() const { return text_; }
  void replace(std::string_view text);
  /// Handles wire::kClusterStamp from a sender who may command the node.
  rpc::Reply respond(const rpc::Request& request, bool has_jobs);

 private:
  std::string path_, text_;
};

}  // namespace flurm::noded

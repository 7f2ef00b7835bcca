// replicated_log/cluster_file_keeper.hpp — keeps the cluster's identity in the shared directory.
#pragma once
#include <cstdint>

#include "base/health.hpp"
#include "replicated_log/identity.hpp"
#include "replicated_log/raft_log.hpp"
#include "replicated_log/storage.hpp"

namespace flurm::replog {

/// Loop thread only.
class ClusterFileKeeper {
 public:
  /// `shared` outlives it. replaces_other: the log has just got its identity, and so overrules what the file names.
  ClusterFileKeeper(io::Loop& loop, const SharedOptions& shared, bool replaces_other)
      : shared_(shared), thread_(loop), replaces_other_(replaces_other) {}

  /// Checks the file if that is due, and writes it if it is missing.
  void look(const Identity& identity);

 private:
  const SharedOptions& shared_;
  JobThread thread_;
  bool replaces_other_, is_busy_ = false;
  std::uint64_t check_at_ms_ = 0;
  health::Condition problem_;
};

}  // namespace flurm::replog

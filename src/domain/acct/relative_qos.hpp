// acct/relative_qos.hpp — QOS with the flag Relative, whose TRES limits are percentages.
#pragma once
#include <memory>
#include <span>

#include "acct/books.hpp"
#include "model/tres.hpp"

namespace flurm::acct {

/// `books` with these limits as amounts of the partition that has the QOS, or else of the cluster.
/// Reads all nodes for each such QOS. Source: slurm 26.05 src/common/assoc_mgr.c.
std::shared_ptr<const Books> with_absolute_limits(const std::shared_ptr<const Books>& books,
                                                  std::span<const std::shared_ptr<const model::Partition>> partitions,
                                                  const PersistentMap<model::Node>& nodes,
                                                  const model::Settings& settings);

}  // namespace flurm::acct

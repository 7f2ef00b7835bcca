// cli/local_federation.hpp — joins the clusters of `flurm local up --clusters N` in a federation.
#pragma once
#include <vector>

#include "base/result.hpp"
#include "cli/layout.hpp"

namespace flurm::cli {

/// The directory of member `number` (2 or more), which is below that of the first.
Layout sibling_layout(const Layout& first, int number);

/// The siblings that have been created. Empty unless `first` is the first member of a federation.
std::vector<Layout> existing_siblings(const Layout& first, const Settings& settings);

/// Adds the running clusters that have never been members, and waits until all members are connected. A cluster that
/// the user has removed from the federation stays removed.
Result<void> federate(const Layout& first, Settings settings);

}  // namespace flurm::cli

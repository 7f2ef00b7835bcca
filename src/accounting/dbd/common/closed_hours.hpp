// dbd/common/closed_hours.hpp — the hours that a rollup must leave alone, because a purge took some of their records.
#pragma once
#include <string>

#include "store/store.hpp"

namespace flurm::dbd {

/// The end of the cluster's last closed hour; 0: none is closed.
TimeS closed_until(store::Writer& writer, const std::string& cluster);

/// Records which hours are closed in a database that does not say so yet. Must precede each rollup and purge. Blocks.
/// Errors: db_connection.
Result<void> infer_closed_hours(store::Store& store, const std::string& cluster);

/// A job was counted as running until now, but ended at `end`: corrects the closed totals, and marks the rest as stale.
void take_back_usage(store::Writer& writer, const acct::Job& job, TimeS end);

}  // namespace flurm::dbd

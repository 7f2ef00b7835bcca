// dbd/common/closed_hours.hpp — the hours that a rollup must leave alone, because a purge took some of their records.
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/store.hpp"

namespace flurm::dbd {

/// The end of the cluster's last closed hour; 0: none is closed.
TimeS closed_until(store::Writer& writer, const std::string& cluster);

/// Records which hours are closed in a database that does not say so yet. Must precede each rollup and purge. Blocks.
/// Errors: db_connection.
Result<void> infer_closed_hours(store::Store& store, const std::string& cluster);

/// A job was counted as running until now, but ended at `end`: corrects the closed totals, and marks the rest as stale.
void take_back_usage(store::Writer& writer, const acct::Job& job, TimeS end);

/// Decides which closed totals `sacctmgr roll` may replace: those whose records are back, so that nothing is lost.
class ClosedTotals {
 public:
  ClosedTotals(std::string cluster, TimeS since) : cluster_(std::move(cluster)), since_(since) {}

  bool may_replace(store::Writer& writer, const acct::HourUsage& hour);
  /// Of the day or month that begins at `start`, whose parts may have been purged.
  bool may_sum_up(store::Writer& writer, acct::Period period, TimeS start);
  /// How often one of the two has refused.
  std::size_t kept() const { return kept_; }

 private:
  bool loses_usage(store::Writer& writer, const acct::HourUsage& hour) const;

  std::string cluster_;
  TimeS since_;
  std::optional<std::vector<std::pair<TimeS, TimeS>>> without_suspensions_;
  std::size_t kept_ = 0;
};

}  // namespace flurm::dbd

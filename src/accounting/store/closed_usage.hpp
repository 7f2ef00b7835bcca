// store/closed_usage.hpp — totals that cannot be computed again, because some of their records were purged.
//
// Each cluster has one time before which its usage is closed. It is a row of `meta`, so the schema is unchanged.
// As Store's: all may throw DatabaseError inside Store::read() and Store::write().
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "acct/hour.hpp"
#include "store/session.hpp"

namespace flurm::store {

class ClosedUsage {
 public:
  ClosedUsage(Session& session, std::string cluster) : session_(session), cluster_(std::move(cluster)) {}

  /// None: not recorded yet, as in a database of 0.3.0 or one imported from slurmdbd.
  std::optional<TimeS> until();
  /// A bound for purges that were not recorded, from the totals and the remaining records. May read all jobs.
  TimeS infer();
  /// Never moves the time back, or beyond the last hour that has totals.
  void close(TimeS time);
  /// Takes `amount` from the job's association, wckey and cluster in each period that begins in [first, last].
  void subtract(const acct::JobUse& job, acct::Period period, TimeS first, TimeS last, std::uint32_t tres,
                std::uint64_t amount);
  /// Start and end (0: none) of the jobs that ran after `since` and whose suspensions were purged. Reads all jobs.
  std::vector<std::pair<TimeS, TimeS>> runs_without_suspensions(TimeS since);

 private:
  std::string key() const;
  /// The end of the last hour that begins before `limit` and has a matching row; 0: there is none.
  std::int64_t last_hour(const std::string& table_and_condition, std::int64_t limit);
  std::int64_t infer_from_jobs();
  std::int64_t infer_from_suspensions();
  std::int64_t infer_from_events();

  Session& session_;
  std::string cluster_;
};

}  // namespace flurm::store

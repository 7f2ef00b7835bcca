// store/archive.hpp — old records taken out of the database as text, and put back from it.
//
// The text: a first line with the form's number; per table a line "table NAME ROWS", a line with its columns' names,
// and the rows. Values are divided by tabs; each begins with its type, i (whole number), d (fraction) or t (text, with
// \t, \n, \r and \\ for what would divide).
#pragma once
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "base/types.hpp"
#include "store/session.hpp"

namespace flurm::store {

/// What is taken out together. Jobs bring their steps, suspensions, scripts and environments along.
enum class OldRecords : std::uint8_t {
  events,
  suspensions,
  steps,
  jobs,
  reservations,
  transactions,
  usage,
  scripts,
  environments
};

/// Of these there are millions, and no index has their times. So they are looked for once, beside the writers, and
/// taken out by their keys.
constexpr bool goes_by_keys(OldRecords kind) {
  return kind == OldRecords::suspensions || kind == OldRecords::steps || kind == OldRecords::jobs;
}

/// Whether a rollup reads these.
constexpr bool affects_usage(OldRecords kind) {
  using enum OldRecords;
  return kind == events || kind == suspensions || kind == jobs || kind == reservations || kind == usage;
}

/// A record's own time, start or submission, and its job.
struct OldKey {
  std::int64_t time;
  std::uint64_t db_index;
  auto operator<=>(const OldKey&) const = default;
};

/// Of the cluster's records that were over at `until`; the oldest first.
std::vector<OldKey> old_keys(Session& session, OldRecords kind, const std::string& cluster, TimeS until);

/// Kind and hash of scripts and environments.
using Hashes = std::set<std::pair<std::int64_t, std::string>>;

struct TakenOut {
  std::uint64_t records = 0;
  TimeS first, last;  ///< of the records' own times: start, or submission
  Hashes texts;       ///< that the jobs had; these are still there
};

/// As Store's: may throw DatabaseError inside Store::write(). take_out() closes the usage that depends on what it
/// deletes (store/closed_usage.hpp).
class Archiver {
 public:
  explicit Archiver(Session& session) : session_(session) {}

  /// Deletes the oldest records of the cluster that were over at `until`, about `most` at once; until a call takes
  /// none there may be more. Transactions are everybody's. `text`: what is deleted is appended to it; may be null.
  /// A script or environment is over when all jobs with the same one are.
  TakenOut take_out(OldRecords kind, const std::string& cluster, TimeS until, std::size_t most, std::string* text);
  /// The same where goes_by_keys(), for some of old_keys() in their order.
  TakenOut take_out(OldRecords kind, const std::string& cluster, std::span<const OldKey> keys, TimeS until,
                    std::string* text);
  /// Deletes those of them that no job has. May read all jobs.
  void drop_unused_texts(Hashes hashes);

  /// Deletes all of the cluster, whether it is over or not, without an archive. Not of transactions, which are of no
  /// cluster, and of usage nothing: UsageWriter does that.
  void remove(OldRecords kind, const std::string& cluster);
  /// The same of jobs on just these nodes, or on so many.
  void remove_jobs(const std::string& cluster, const std::string& nodes);

  /// Puts back what the text holds, in place of records with the same keys. Returns how many records it was.
  /// Errors: parse (no such text; cut off), einval (its jobs have numbers that other jobs have here).
  Result<std::uint64_t> put_back(std::string_view text);

 private:
  Session& session_;
};

}  // namespace flurm::store

// store/closed_usage.cpp — see the header.
//
// A purge takes all records of a kind that ended before some time. So those that it took ended before the oldest end
// that remains, and only earlier hours can depend on them.
#include "store/closed_usage.hpp"

#include <algorithm>
#include <limits>

#include "fmt/format.h"
#include "store/columns.hpp"
#include "store/spans.hpp"
#include "store/text.hpp"

namespace flurm::store {
namespace {

constexpr std::int64_t kHourS = 3600, kNever = std::numeric_limits<std::int64_t>::max();
constexpr const char* kClusterHours = "usage_of_clusters WHERE period = 0";

std::int64_t or_never(std::int64_t time) { return time != 0 ? time : kNever; }

}  // namespace

std::string ClosedUsage::key() const { return as_utf8("usage_closed:" + cluster_, kNameChars); }

std::optional<TimeS> ClosedUsage::until() {
  const std::vector<Row> rows = session_.query("SELECT value FROM meta WHERE name = ?", {key()});
  if (rows.empty()) return std::nullopt;
  return TimeS{whole(rows[0][0])};
}

void ClosedUsage::close(TimeS time) {
  const std::int64_t end = std::min(time.v, last_hour(kClusterHours, kNever));
  if (until())
    session_.execute("UPDATE meta SET value = ? WHERE name = ? AND value < ?", {end, key(), end});
  else
    session_.execute("INSERT INTO meta (name, value) VALUES (?, ?)", {key(), end});
}

std::int64_t ClosedUsage::last_hour(const std::string& table_and_condition, std::int64_t limit) {
  const std::int64_t start = session_.number("SELECT time_start FROM " + table_and_condition +
                                                 " AND cluster = ? AND time_start < ? ORDER BY time_start DESC LIMIT 1",
                                             {cluster_, limit});
  return start != 0 ? start + kHourS : 0;
}

std::int64_t ClosedUsage::infer_from_jobs() {
  std::int64_t oldest = kNever;
  for (Condition& each : ended_since({}, {})) {
    each.values.emplace_back(cluster_);
    const std::string sql =
        "SELECT time_end FROM jobs WHERE " + each.sql + " AND cluster = ? ORDER BY time_end LIMIT 1";
    oldest = std::min(oldest, or_never(session_.number(sql, each.values)));
  }
  return std::max(last_hour("usage_of_ids WHERE kind = 0 AND period = 0", oldest),
                  last_hour(fmt::format("{} AND planned + over_asked > 0", kClusterHours), oldest));
}

std::int64_t ClosedUsage::infer_from_suspensions() {
  const std::int64_t oldest = or_never(session_.number(
      "SELECT time_end FROM suspensions WHERE time_end > 0 AND (SELECT cluster FROM jobs WHERE jobs.db_index = "
      "suspensions.db_index) = ? ORDER BY time_end LIMIT 1",
      {cluster_}));
  std::int64_t last = 0;
  session_.for_each("SELECT time_end FROM jobs WHERE cluster = ? AND suspended <> 0 AND time_start < ?",
                    {cluster_, oldest}, [&](const Row& row) { last = std::max(last, or_never(whole(row[0]))); });
  return std::min(last, oldest);
}

std::int64_t ClosedUsage::infer_from_events() {
  const std::int64_t oldest = or_never(session_.number(
      "SELECT time_end FROM events WHERE cluster = ? AND time_end > 0 ORDER BY time_end LIMIT 1", {cluster_}));
  const std::int64_t registered = session_.number(
      "SELECT time_start FROM events WHERE cluster = ? AND node = '' ORDER BY time_start LIMIT 1", {cluster_});
  return std::max(last_hour(fmt::format("{} AND down + planned_down > 0", kClusterHours), oldest),
                  last_hour(kClusterHours, registered));
}

TimeS ClosedUsage::infer() {
  if (last_hour(kClusterHours, kNever) == 0) return {};
  const std::int64_t reservations = last_hour(
      "usage_of_reservations u WHERE NOT EXISTS (SELECT 1 FROM reservations r WHERE r.cluster = u.cluster AND r.id = "
      "u.id AND r.time_start = u.began)",
      kNever);
  return TimeS{std::max({infer_from_jobs(), infer_from_suspensions(), infer_from_events(), reservations})};
}

std::vector<std::pair<TimeS, TimeS>> ClosedUsage::runs_without_suspensions(TimeS since) {
  std::vector<std::pair<TimeS, TimeS>> runs;
  session_.for_each(
      "SELECT time_start, time_end FROM jobs WHERE cluster = ? AND suspended <> 0 AND (time_end = 0 OR time_end > ?) "
      "AND NOT EXISTS (SELECT 1 FROM suspensions WHERE suspensions.db_index = jobs.db_index)",
      {cluster_, since.v}, [&](const Row& row) { runs.emplace_back(TimeS{whole(row[0])}, TimeS{whole(row[1])}); });
  return runs;
}

void ClosedUsage::subtract(const acct::JobUse& job, acct::Period period, TimeS first, TimeS last, std::uint32_t tres,
                           std::uint64_t amount) {
  const std::string part =
      fmt::format("CASE WHEN alloc < {0} THEN alloc ELSE {0} END", static_cast<std::int64_t>(amount));
  const std::string where = " WHERE cluster = ? AND period = ? AND time_start BETWEEN ? AND ? AND tres = ?";
  const Row values{cluster_, static_cast<std::int64_t>(period), first.v, last.v, std::int64_t{tres}};
  for (const auto& [kind, id] : {std::pair(0, job.assoc_id), std::pair(1, job.wckey_id)})
    session_.execute(
        fmt::format("UPDATE usage_of_ids SET alloc = alloc - {}{} AND kind = {} AND id = {}", part, where, kind, id),
        values);
  if (job.resv_id != 0) return;  // a reservation counts as allocated with or without jobs
  // MariaDB assigns from left to right.
  session_.execute(fmt::format("UPDATE usage_of_clusters SET idle = idle + {0}, alloc = alloc - {0}{1}", part, where),
                   values);
}

}  // namespace flurm::store

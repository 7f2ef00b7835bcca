// dbd/common/closed_hours.cpp — see the header.
#include "dbd/common/closed_hours.hpp"

#include <algorithm>

#include "dbd/common/periods.hpp"

namespace flurm::dbd {
namespace {

using acct::Period;

/// Consecutive periods with the same amounts take one statement.
void subtract(store::ClosedUsage& totals, const acct::JobUse& job, Period period, TimeS from, TimeS to) {
  acct::TresCounts amounts;
  TimeS first, last;
  const auto flush = [&] {
    for (const auto& [tres, amount] : amounts) totals.subtract(job, period, first, last, tres, amount);
  };
  for (TimeS at = begin_of(period, from); at < to; at = next(period, at)) {
    acct::TresCounts used;
    acct::used_between(job, std::max(at, from), std::min(next(period, at), to),
                       [&](std::uint32_t tres, std::uint64_t amount) { used[tres] = amount; });
    if (used != amounts) {
      flush();
      amounts = std::move(used);
      first = at;
    }
    last = at;
  }
  flush();
}

}  // namespace

TimeS closed_until(store::Writer& writer, const std::string& cluster) {
  const TimeS time = writer.closed_usage(cluster).until().value_or(TimeS{});
  return time ? next(Period::hour, time - 1) : time;
}

Result<void> infer_closed_hours(store::Store& store, const std::string& cluster) {
  std::optional<TimeS> inferred;
  FLURM_TRY_VOID(store.read([&](store::Reader& reader) {
    store::ClosedUsage totals = reader.closed_usage(cluster);
    if (!totals.until()) inferred = totals.infer();
  }));
  if (!inferred) return {};
  return store.write([&](store::Writer& writer) -> Result<void> {
    writer.closed_usage(cluster).close(*inferred);
    return {};
  });
}

void take_back_usage(store::Writer& writer, const acct::Job& job, TimeS end) {
  const TimeS closed = closed_until(writer, job.cluster);
  writer.stale_from(job.cluster, std::max(end, closed));
  if (end >= closed || !job.start || !job.eligible) return;
  acct::JobUse use{.assoc_id = job.assoc_id,
                   .wckey_id = job.wckey_id,
                   .resv_id = job.resv_id,
                   .start = job.start,
                   .tres = acct::parse_tres(job.tres_alloc),
                   .suspensions = writer.suspensions(job.db_index)};
  use.tres.erase(acct::tres_energy);  // not counted by time
  store::ClosedUsage totals = writer.closed_usage(job.cluster);
  for (const Period period : {Period::hour, Period::day, Period::month}) subtract(totals, use, period, end, closed);
}

bool ClosedTotals::loses_usage(store::Writer& writer, const acct::HourUsage& hour) const {
  const TimeS end = next(Period::hour, hour.start);
  // By association alone, because `sacctmgr modify job` moves usage between wckeys.
  for (const store::IdUsage& old :
       writer.usage().of_ids(cluster_, store::UsageOf::associations, Period::hour, hour.start, end)) {
    const auto fresh = hour.assocs.find({old.id, old.tres});
    if (old.alloc > (fresh == hour.assocs.end() ? 0 : fresh->second)) return true;
  }
  for (const store::ClusterUsage& old : writer.usage().of_cluster(cluster_, Period::hour, hour.start, end)) {
    const auto found = hour.cluster.find(old.tres);
    const acct::ClusterUse fresh = found == hour.cluster.end() ? acct::ClusterUse{} : found->second;
    if (fresh.count < old.use.count || fresh.alloc < old.use.alloc ||
        fresh.alloc + fresh.planned < old.use.alloc + old.use.planned ||
        fresh.down + fresh.planned_down < old.use.down + old.use.planned_down)
      return true;
  }
  return false;
}

bool ClosedTotals::may_replace(store::Writer& writer, const acct::HourUsage& hour) {
  if (!without_suspensions_) without_suspensions_ = writer.closed_usage(cluster_).runs_without_suspensions(since_);
  const auto overlaps = [&](const std::pair<TimeS, TimeS>& run) {
    return run.first < next(Period::hour, hour.start) && (!run.second || run.second > hour.start);
  };
  const bool is_kept = std::ranges::any_of(*without_suspensions_, overlaps) || loses_usage(writer, hour);
  kept_ += is_kept ? 1 : 0;
  return !is_kept;
}

bool ClosedTotals::may_sum_up(store::Writer& writer, Period period, TimeS start) {
  const auto allocated = [&](Period of) {
    std::uint64_t sum = 0;
    for (const store::ClusterUsage& each : writer.usage().of_cluster(cluster_, of, start, next(period, start)))
      sum += each.use.alloc;
    return sum;
  };
  const bool is_kept = allocated(period == Period::month ? Period::day : Period::hour) < allocated(period);
  kept_ += is_kept ? 1 : 0;
  return !is_kept;
}

}  // namespace flurm::dbd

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

}  // namespace flurm::dbd

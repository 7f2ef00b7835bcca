// dbd/maintenance/rollup.cpp — see the header.
#include "dbd/maintenance/rollup.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/log.hpp"
#include "base/plural.hpp"
#include "dbd/common/closed_hours.hpp"
#include "dbd/common/periods.hpp"
#include "io/clock.hpp"

namespace flurm::dbd {

using acct::Period;

namespace {

/// Hours that are read and computed together. A job that runs for days is read once for all of them.
constexpr std::int64_t kHoursAtOnce = 24;
/// A daemon that died at it keeps others from it for so long.
constexpr std::int64_t kBusyS = 900;
/// How often who waits for his turn asks again.
constexpr std::chrono::milliseconds kPause{500};

}  // namespace

Result<void> Rollup::run(TimeS start, TimeS end, TimeS now, Turn turn) {
  const std::uint64_t begin = io::monotonic_us();
  const auto books = ledger_.books();
  Result<void> result;
  for (const auto& [name, cluster] : books->clusters.rows()) {
    if (cluster->deleted) continue;
    if (auto rolled = roll(name, start, end, now, turn); !rolled) {
      log(Level::error, "dbd.not_rolled_up", {{"cluster", name}, {"error", rolled.error().text}});
      result = std::move(rolled);
    }
  }
  statistics_.rolled_up(turn == Turn::waits, io::monotonic_us() - begin, now);
  return result;
}

Result<std::optional<Rollup::Begun>> Rollup::begin(const std::string& cluster, TimeS now, Turn turn) {
  const std::uint64_t asked = io::monotonic_us();
  FLURM_TRY_VOID(infer_closed_hours(store_, cluster));
  for (;;) {
    std::optional<store::Rollup> done;
    std::optional<TimeS> first;
    TimeS closed;
    const TimeS at{now.v + static_cast<std::int64_t>((io::monotonic_us() - asked) / 1'000'000)};
    FLURM_TRY_VOID(store_.write([&](store::Writer& writer) -> Result<void> {
      first = writer.usage().first_registration(cluster);
      closed = closed_until(writer, cluster);
      if (first) done = writer.usage_writer().begin(cluster, at, TimeS{at.v + kBusyS});
      return {};
    }));
    if (done) return Begun{.done = *done, .first = *first, .closed = closed};
    if (!first || turn == Turn::passes) return std::nullopt;
    if (stopping_) return fail(Errc::error, "interrupted");
    std::this_thread::sleep_for(kPause);
  }
}

Result<void> Rollup::roll(const std::string& cluster, TimeS start, TimeS end, TimeS now, Turn turn) {
  FLURM_TRY(std::optional<Begun> begun, begin(cluster, now, turn));
  if (!begun) return {};
  store::Rollup& done = begun->done;
  const TimeS until = end ? end : now;
  std::uint64_t took[3] = {};
  TimeS* const ends[] = {&done.hours_until, &done.days_until, &done.months_until};
  constexpr std::int64_t kToleranceS = 60, kRedoneS = 2 * 3600;
  if (done.hours_until > now + kToleranceS) {  // the clock was ahead, so hours were computed before they were over
    log(Level::warn, "dbd.rollup_ahead", {{"cluster", cluster}, {"until", done.hours_until.v}});
    for (TimeS* each : ends) *each = std::min(*each, now - kRedoneS);
  }
  if (const TimeS closed = begun->closed; !start && closed) {
    if (done.hours_until && done.hours_until < closed)
      log(Level::warn, "dbd.closed_usage_kept",
          {{"cluster", cluster}, {"from", done.hours_until.v}, {"until", closed.v}});
    for (TimeS* each : ends) *each = std::max(*each, closed);
  }
  // A late record can be older than the first one, and its day may never have been summed up.
  const TimeS first = done.hours_until ? std::min(begun->first, done.hours_until) : begun->first;
  Result<void> result;
  std::optional<ClosedTotals> closed_totals;
  if (start) closed_totals.emplace(cluster, start);
  ClosedTotals* const reopened = closed_totals ? &*closed_totals : nullptr;
  for (const Period period : {Period::hour, Period::day, Period::month}) {
    const auto index = static_cast<std::size_t>(period);
    const TimeS from = begin_of(period, start ? start : *ends[index] ? *ends[index] : first);
    const TimeS to = begin_of(period, until);
    if (from >= to) continue;
    const std::uint64_t begin = io::monotonic_us();
    if (!disabled_)
      result = period == Period::hour ? roll_hours(cluster, from, to, reopened)
                                      : roll_sums(cluster, period, from, to, reopened);
    if (!result) break;
    took[index] = io::monotonic_us() - begin;
    // What was asked for out of turn says nothing of what lies between.
    if (!start && !end) *ends[index] = to;
    statistics_.rolled_up(cluster, period, took[index], to);
  }
  const auto ended = store_.write([&](store::Writer& writer) -> Result<void> {
    writer.usage_writer().end(cluster, done);
    return {};
  });
  if (result && took[0] + took[1] + took[2] > 0)
    log(Level::verbose, "dbd.rolled_up",
        {{"cluster", cluster}, {"until", done.hours_until.v}, {"ms", (took[0] + took[1] + took[2]) / 1000}});
  if (!result || !ended || !reopened) return result ? ended : result;
  if (reopened->kept() != 0)
    return fail(Errc::error,
                "cluster {}: {} kept, because the records were purged: load their archives first. The rest was rolled up",
                cluster, count_text(reopened->kept(), "total"));
  if (start < begun->closed)
    log(Level::info, "dbd.closed_usage_replaced", {{"cluster", cluster}, {"from", start.v}, {"until", begun->closed.v}});
  return {};
}

Result<void> Rollup::roll_hours(const std::string& cluster, TimeS from, TimeS to, ClosedTotals* reopened) {
  while (from < to) {
    if (stopping_) return fail(Errc::error, "interrupted");
    const TimeS stop = std::min(to, TimeS{from.v + kHoursAtOnce * 3600});
    std::vector<acct::Hour> hours;
    const auto computed = store_.read([&](store::Reader& reader) {
      store::UsageReader usage = reader.usage();
      const auto events = usage.events(cluster, from, stop);
      const auto reservations = usage.reservations(cluster, from, stop);
      hours.clear();  // reading may be tried twice
      for (TimeS at = from; at < stop; at.v += 3600) hours.emplace_back(at, TimeS{at.v + 3600}, events, reservations);
      usage.for_jobs(cluster, from, stop, [&](const acct::JobUse& each) {
        acct::JobUse job = each;
        if (!track_wckey_) job.wckey_id = 0;
        const TimeS last = job.end ? std::min(job.end, TimeS{stop.v - 1}) : TimeS{stop.v - 1};
        std::int64_t hour = std::max<std::int64_t>(0, (job.eligible - from) / 3600);
        for (; hour <= (last - from) / 3600; ++hour) hours[static_cast<std::size_t>(hour)].add(job);
      });
    });
    FLURM_TRY_VOID(computed);
    std::vector<acct::HourUsage> finished;
    finished.reserve(hours.size());
    for (acct::Hour& hour : hours) finished.push_back(std::move(hour).finish());
    FLURM_TRY_VOID(store_.write([&](store::Writer& writer) -> Result<void> {
      store::UsageWriter usage = writer.usage_writer();
      const TimeS closed = closed_until(writer, cluster);  // `sacctmgr archive dump` may have run meanwhile
      for (const acct::HourUsage& hour : finished)
        if (hour.start < closed && reopened && reopened->may_replace(writer, hour)) usage.put(cluster, {hour});
      std::erase_if(finished, [closed](const acct::HourUsage& hour) { return hour.start < closed; });
      if (!finished.empty()) usage.put(cluster, finished);
      usage.busy(cluster, TimeS{io::now().v + kBusyS});
      return {};
    }));
    from = stop;
  }
  return {};
}

Result<void> Rollup::roll_sums(const std::string& cluster, Period period, TimeS from, TimeS to,
                               ClosedTotals* reopened) {
  return store_.write([&](store::Writer& writer) -> Result<void> {
    const TimeS closed = closed_until(writer, cluster);
    for (TimeS at = from; at < to; at = next(period, at))
      if (!reopened || at >= closed || reopened->may_sum_up(writer, period, at))
        writer.usage_writer().sum_up(cluster, period, at, next(period, at));
    return {};
  });
}

}  // namespace flurm::dbd

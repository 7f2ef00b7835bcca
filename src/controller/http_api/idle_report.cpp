// http_api/idle_report.cpp — see idle_report.hpp.
#include "http_api/idle_report.hpp"

#include <algorithm>
#include <span>

#include "http_api/hours_table.hpp"
#include "http_api/report_query.hpp"
#include "translate/idle_causes.hpp"

namespace flurm::api {
namespace {

using state::IdleHistory;
using state::Occupancy;
using state::OccupiedTime;
using state::ResourceTime;

struct NamedOccupancy {
  Occupancy part;
  std::string_view key, label, column;
};
constexpr NamedOccupancy kIdleCauses[] = {{Occupancy::no_demand, "no_demand", "no demand", "no demand"},
                                          {Occupancy::limits, "limits", "limits", "limits"},
                                          {Occupancy::reservations, "reservations", "reservations", "reserved"},
                                          {Occupancy::holds, "holds", "holds", "holds"},
                                          {Occupancy::wide_job, "wide_job", "waiting for a wide job", "wide job"},
                                          {Occupancy::no_fit, "no_fit", "no fit", "no fit"},
                                          {Occupancy::scheduling, "scheduling", "scheduling", "sched."}};
constexpr NamedOccupancy kOutages[] = {{Occupancy::down, "down", "down", ""},
                                       {Occupancy::drained, "drained", "drained", ""},
                                       {Occupancy::powered_off, "powered_off", "powered off", ""}};

ResourceTime sum_of_parts(const OccupiedTime& time, std::span<const NamedOccupancy> parts) {
  ResourceTime sum;
  for (const NamedOccupancy& each : parts) sum += time[each.part];
  return sum;
}

/// An hour, or the whole period.
struct IdleRow {
  TimeS begin;
  std::int64_t recorded_s = 0, unrecorded_s = 0;
  OccupiedTime time;
};

/// One for each hour of the period that lies within the record.
std::vector<IdleRow> idle_rows(const IdleHistory& history, ReportPeriod period) {
  constexpr std::int64_t kHourS = IdleHistory::kHourS;
  const TimeS until = std::min(IdleHistory::hour_of(period.until + (kHourS - 1)), history.until());
  const TimeS earliest = IdleHistory::hour_of(until) - (IdleHistory::kHoursMax * kHourS);
  std::vector<IdleRow> rows;
  for (TimeS begin = std::max({IdleHistory::hour_of(period.since), earliest, history.since()}); begin < until;) {
    const TimeS hour = IdleHistory::hour_of(begin), end = std::min(hour + kHourS, until);
    const auto found = std::ranges::lower_bound(history.hours(), hour, {}, &state::IdleHour::begin);
    const state::IdleHour known = found != history.hours().end() && found->begin == hour ? *found : state::IdleHour();
    rows.push_back({begin, known.recorded_s, std::max<std::int64_t>(end - begin - known.recorded_s, 0), known.time});
    begin = end;
  }
  return rows;
}

Json with_counts(Json json, ResourceTime counts) { return json.set("cpus", counts.cpu_s).set("gpus", counts.gpu_s); }

Json occupancy_json(Json json, const OccupiedTime& time, Json (*with_amounts)(Json, ResourceTime)) {
  const auto amounts = [&](ResourceTime part) { return with_amounts(Json::object(), part); };
  const auto by_name = [&](std::span<const NamedOccupancy> parts) {
    Json all = Json::object();
    for (const NamedOccupancy& each : parts) all.set(each.key, amounts(time[each.part]));
    return all;
  };
  return json.set("capacity", amounts(time.capacity))
      .set("allocated", amounts(time[Occupancy::allocated]))
      .set("idle", amounts(sum_of_parts(time, kIdleCauses)))
      .set("unavailable", amounts(sum_of_parts(time, kOutages)))
      .set("idle_by_cause", by_name(kIdleCauses))
      .set("unavailable_by_cause", by_name(kOutages));
}

Json idle_row_json(const IdleRow& row) {
  return occupancy_json(Json::object()
                            .set("time", row.begin)
                            .set("recorded_seconds", row.recorded_s)
                            .set("unrecorded_seconds", row.unrecorded_s),
                        row.time, with_hours);
}

std::string idle_totals_text(const OccupiedTime& time) {
  const HoursTable table(time.capacity);
  const auto group = [&](std::string_view name, std::span<const NamedOccupancy> parts) {
    std::string text = table.row(name, sum_of_parts(time, parts));
    for (const NamedOccupancy& each : parts) text += table.row(fmt::format("  {}", each.label), time[each.part]);
    return text;
  };
  return table.head("") + table.row("allocated", time[Occupancy::allocated]) + group("idle", kIdleCauses) +
         group("unavailable", kOutages) + table.row("capacity", time.capacity);
}

/// The average counts of one resource, over the recorded part of each hour.
class IdleHoursTable {
 public:
  explicit IdleHoursTable(std::uint64_t ResourceTime::* resource) : resource_(resource) {}

  std::string text(std::string_view title, std::span<const IdleRow> rows, const OccupiedTime& present) const {
    std::string text = fmt::format("\n{:<18}", title);
    for (const NamedOccupancy& each : kIdleCauses) text += fmt::format("{:>{}}", each.column, width_of(each));
    text += "  unavailable\n";
    for (const IdleRow& each : rows) text += line(local_time_text(each.begin).substr(0, 16), each);
    return text + line("now", {.recorded_s = 1, .time = present});
  }

 private:
  static std::size_t width_of(const NamedOccupancy& cause) { return cause.column.size() + 2; }

  std::string line(std::string_view label, const IdleRow& row) const {
    if (row.recorded_s == 0) return fmt::format("  {:<16}  not recorded\n", label);
    const auto cell = [&](ResourceTime time, std::size_t width) {
      const double mean = static_cast<double>(time.*resource_) / static_cast<double>(row.recorded_s);
      return fmt::format("{:>{}}", mean == 0 ? "-" : fmt::format("{:.{}f}", mean, mean < 100 ? 1 : 0), width);
    };
    std::string text = fmt::format("  {:<16}", label);
    for (const NamedOccupancy& each : kIdleCauses) text += cell(row.time[each.part], width_of(each));
    text += cell(sum_of_parts(row.time, kOutages), 13);
    return text + (row.unrecorded_s == 0 ? "\n" : fmt::format("  {} not recorded\n", span_text(row.unrecorded_s)));
  }

  std::uint64_t ResourceTime::* resource_;
};

std::string idle_summary(const IdleHistory& history, ReportPeriod period, const IdleRow& total) {
  if (history.hours().empty()) return "Nothing has been recorded yet. The record begins about a minute after a start.";
  if (!total.begin)
    return fmt::format("Nothing was recorded in this period. The record reaches from {} to {}.",
                       local_time_text(history.since()), local_time_text(history.until()));
  const TimeS end = total.begin + (total.recorded_s + total.unrecorded_s);
  std::string text = fmt::format("Idle time from {} to {}.", local_time_text(total.begin), local_time_text(end));
  if (total.begin > period.since) text += " Earlier time is not on record.";
  if (total.unrecorded_s != 0)
    text += fmt::format(" No leader recorded {} of this period, which no row includes.", span_text(total.unrecorded_s));
  return text;
}

}  // namespace

Result<Report> idle_report(const Asked& asked, TimeS now) {
  const State& state = *asked.state;
  if (!asked.viewer.may(Action::view_usage) || !asked.viewer.may(Action::view_nodes))
    return fail(Errc::access_denied,
                "only operators can view idle time (PrivateData=usage or nodes, or the accounting daemon has not "
                "responded yet)");
  FLURM_TRY_VOID(check_parameters(asked, "since, until, days, format"));
  FLURM_TRY(const ReportPeriod period, report_period(asked, now, 1));
  const auto history = state.idle_history ? state.idle_history : std::make_shared<const IdleHistory>();
  const std::vector<IdleRow> rows = idle_rows(*history, period);
  const OccupiedTime present = ctld::occupancy_of(state, now);

  IdleRow total{.begin = rows.empty() ? TimeS{} : rows.front().begin};
  Json hours = Json::list();
  for (const IdleRow& each : rows) {
    total.recorded_s += each.recorded_s;
    total.unrecorded_s += each.unrecorded_s;
    total.time.add(each.time);
    hours.add(idle_row_json(each));
  }
  const std::string summary = idle_summary(*history, period, total);
  Report report{Json::object()
                    .set("summary", summary)
                    .set("total", idle_row_json(total))
                    .set("hours", hours)
                    .set("now", occupancy_json(Json::object(), present, with_counts)),
                summary + "\n"};
  if (total.recorded_s != 0) report.text += idle_totals_text(total.time);
  report.text += IdleHoursTable(&ResourceTime::cpu_s).text("Idle CPUs", rows, present);
  if (total.time.capacity.gpu_s != 0 || present.capacity.gpu_s != 0)
    report.text += IdleHoursTable(&ResourceTime::gpu_s).text("Idle GPUs", rows, present);
  return report;
}

}  // namespace flurm::api

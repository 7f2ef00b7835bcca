// translate/calendar.cpp — see calendar.hpp.
#include "translate/calendar.hpp"

namespace flurm::ctld {
namespace {

void shift(TimeS& time, int days, int hours, TimeZone zone) {
  std::tm local = zone.split(time);
  local.tm_mday += days;
  local.tm_hour += hours;
  const TimeS moved = zone.join(local);
  time = moved.v == -1 ? time + std::int64_t{days * 24 + hours} * 3600 : moved;
}

}  // namespace

std::int64_t reservation_over_run_s(const conf::Config& config) {
  return config.resv_over_run == kInfinite16 ? model::kReservedForEverS : std::int64_t{config.resv_over_run} * 60;
}

bool occurrence_is_over(const model::Reservation& r, TimeS now) {
  if (!r.recurring() || r.has(model::resv_flag::time_float)) return false;
  const bool unused = r.has(model::resv_flag::purge_comp) && r.idle_since && now - r.idle_since >= r.purge_after_s;
  return r.end <= now || (unused && r.start <= now);
}

bool move_to_next_occurrence(model::Reservation& r, TimeS now, TimeZone zone) {
  int days = 0, hours = 0;
  const int weekday = zone.split(r.period(now).start).tm_wday;  // 0: Sunday
  if (r.has(model::resv_flag::time_float)) return false;
  if (r.has(model::resv_flag::hourly))
    hours = 1;
  else if (r.has(model::resv_flag::daily))
    days = 1;
  else if (r.has(model::resv_flag::weekday))
    days = weekday == 5 ? 3 : weekday == 6 ? 2 : 1;
  else if (r.has(model::resv_flag::weekend))
    days = weekday == 0 ? 6 : weekday == 6 ? 1 : 6 - weekday;
  else if (r.has(model::resv_flag::weekly))
    days = 7;
  else
    return false;
  r.idle_since = {};
  shift(r.start, days, hours, zone);
  shift(r.end, days, hours, zone);
  note_utc_offset(r, now, zone);
  return true;
}

void note_utc_offset(model::Reservation& r, TimeS now, TimeZone zone) {
  r.utc_offset_s = static_cast<std::int32_t>(zone.split(r.period(now).start).tm_gmtoff);
}

TimeS last_usage_reset(const conf::Config& config, TimeS boot_time, TimeS now, TimeZone zone) {
  enum Period : std::uint8_t { none, at_start, daily, weekly, monthly, quarterly, yearly };
  const auto period = static_cast<Period>(config.priority_reset_period);
  if (period == none) return {};
  if (period == at_start) return boot_time;
  std::tm local = zone.split(now);
  local.tm_hour = local.tm_min = local.tm_sec = 0;
  if (period == weekly) local.tm_mday -= local.tm_wday;
  if (period >= monthly) local.tm_mday = 1;
  if (period == quarterly) local.tm_mon -= local.tm_mon % 3;
  if (period == yearly) local.tm_mon = 0;
  return zone.join(local);
}

}  // namespace flurm::ctld

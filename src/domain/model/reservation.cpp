// model/reservation.cpp — see reservation.hpp.
#include "model/reservation.hpp"

#include <algorithm>
#include <numeric>

#include "codec/archive.hpp"
#include "fmt/format.h"
#include "model/reservation_overlap.hpp"

namespace flurm::model {
namespace {

constexpr std::int64_t kHourS = 3600, kDayS = 24 * kHourS, kWeekS = 7 * kDayS;

/// Times of one length that come again every `step_s` seconds for ever; 0: once.
struct Series {
  std::int64_t start = 0, length_s = 0, step_s = 0;
};

/// One that recurs on some days of the week is a weekly series for each. Days follow from the stored offset, or are
/// those of UTC: all controllers have to come to the same.
std::vector<Series> series_of(const Reservation& r, TimeS now) {
  const Reservation::Period period = r.period(now);
  const std::int64_t start = period.start.v, length = period.end.v - start;
  if (r.has(resv_flag::hourly)) return {{start, length, kHourS}};
  if (r.has(resv_flag::daily)) return {{start, length, kDayS}};
  if (r.has(resv_flag::weekly)) return {{start, length, kWeekS}};
  if (!r.has(resv_flag::weekday | resv_flag::weekend)) return {{start, length, 0}};
  std::vector<Series> out;
  for (std::int64_t at = start; at < start + kWeekS; at += kDayS) {
    const std::int64_t day = ((at + r.utc_offset_s.value_or(0)) / kDayS + 4) % 7;  // 0: Sunday; the first of 1970 was a Thursday
    if ((day == 0 || day == 6) == r.has(resv_flag::weekend)) out.push_back({at, length, kWeekS});
  }
  return out;
}

bool meet(const Series& a, const Series& b) {
  if (a.step_s == 0 && b.step_s == 0) return a.start < b.start + b.length_s && b.start < a.start + a.length_s;
  if (a.step_s == 0) return meet(b, a);
  if (b.step_s == 0) {  // the last one that begins before it ends
    const std::int64_t room = b.start + b.length_s - 1 - a.start;
    return room >= 0 && a.start + room / a.step_s * a.step_s + a.length_s > b.start;
  }
  // Both go on for ever, so that sooner or later they are as near as their steps let them be.
  const std::int64_t step = std::gcd(a.step_s, b.step_s), behind = ((b.start - a.start) % step + step) % step;
  return behind < a.length_s || step - behind < b.length_s;
}

std::vector<Series> all_occurrences(const Reservation& r, TimeS now) {
  std::vector<Series> all = series_of(r, now);
  const Reservation::Period first = r.period(now);
  all.push_back({first.start.v, first.end - first.start, 0});
  return all;
}

/// By how much the clocks were changed between the start of `from` and that of `to`.
std::int64_t clock_change_s(const Reservation& from, const Reservation& to) {
  return from.utc_offset_s && to.utc_offset_s ? std::int64_t{*to.utc_offset_s} - *from.utc_offset_s : 0;
}

/// Occurrences keep their local time of day, so what recurs is compared in local time.
bool any_meet(const std::vector<Series>& mine, const std::vector<Series>& theirs, std::int64_t clock_change_s) {
  return std::ranges::any_of(mine, [&](const Series& a) {
    return std::ranges::any_of(theirs, [&](Series b) {
      if (a.step_s != 0 || b.step_s != 0) b.start += clock_change_s;
      return meet(a, b);
    });
  });
}

/// One of them is a single maintenance, more than a week after the next occurrence of the other.
/// Source: slurm 26.05 src/slurmctld/reservation.c _resv_time_overlap().
bool is_distant_maintenance(const Reservation& a, const Reservation& b, TimeS now) {
  const auto far_off = [&](const Reservation& one, const Reservation& recurring) {
    const bool once = one.has(resv_flag::maint) && !one.recurring() && recurring.recurring();
    return once && one.period(now).start - std::max(now, recurring.period(now).start) > kWeekS;
  };
  return far_off(a, b) || far_off(b, a);
}

bool compete_for_nodes(const Reservation& a, const Reservation& b) {
  constexpr std::uint64_t kLayered = resv_flag::maint | resv_flag::overlap;
  if (a.has(kLayered) || b.has(kLayered) || !b.whole_nodes) return false;
  return std::ranges::any_of(a.nodes, [&](const ReservedNode& node) { return b.find(node.node) != nullptr; });
}

}  // namespace

bool ReservedNode::has_device_of(const std::vector<GresShare>& others) const {
  for (const GresShare& own : gres)
    for (const GresShare& other : others) {
      if (own.name != (is_shared_gres(other.name) ? "gpu" : other.name)) continue;
      for (std::size_t i = 0; i < std::min(own.devices.size(), other.devices.size()); ++i)
        if (own.devices[i] & other.devices[i]) return true;
    }
  return false;
}

const ReservedNode* Reservation::find(NodeId node) const {
  const auto at = std::ranges::lower_bound(nodes, node, {}, &ReservedNode::node);
  return at != nodes.end() && at->node == node ? &*at : nullptr;
}

Reservation::Period Reservation::period(TimeS now) const {
  if (!has(resv_flag::time_float)) return {start, end};
  const TimeS begin = now + start.v;
  if (duration == kInfinite32) return {begin, begin + kReservedForEverS};
  if (duration != 0 && duration != kNoVal32) return {begin, begin + std::int64_t{duration} * 60};
  return {std::min(begin, end), end};
}

bool Reservation::active(TimeS now) const {
  // A floating one is always about to begin.
  return !has(resv_flag::time_float) && start <= now && now < end;
}

bool Reservation::admits(std::uint32_t user, std::string_view account) const {
  if (has(resv_flag::time_float)) return false;
  const bool user_named = std::ranges::find(user_ids, user) != user_ids.end();
  if (!user_ids.empty() && user_named == users_denied) return false;
  if (account_names.empty()) return true;
  const bool account_named = std::ranges::find(account_names, account) != account_names.end();
  return account_named != accounts_denied;
}

bool Reservation::admits_qos(std::string_view of_job) const {
  return qos.empty() || (std::ranges::find(qos, of_job) != qos.end()) != qos_denied;
}

bool Reservation::admits_partition(std::string_view list) const {
  return allowed_partitions.empty() || std::ranges::any_of(reservation_names(list), [&](std::string_view each) {
    return (std::ranges::find(allowed_partitions, each) != allowed_partitions.end()) != partitions_denied;
  });
}

bool Reservation::tolerates(const JobRequest& job) const {
  return job.warn_flags & kill_flag::job_resv && job.warn_time <= max_start_delay_s;
}

/// Source: slurm 22.05 src/slurmctld/reservation.c job_borrow_from_resv_check().
bool Reservation::lends_to(const Job& job) const {
  if (max_start_delay_s == 0 || !(job.request->warn_flags & kill_flag::job_resv) || !job.allocation) return false;
  return std::ranges::any_of(job.allocation->shares, [&](const NodeShare& share) { return find(share.node); });
}

bool keeps_out(const Reservation& own, const Reservation& other) {
  if (own.has(resv_flag::maint) || !other.whole_nodes) return false;
  return !own.has(resv_flag::overlap) || other.has(resv_flag::maint);
}

bool meet(const Reservation& made, const Reservation& other, TimeS now) {
  return !is_distant_maintenance(made, other, now) &&
         any_meet(series_of(made, now), series_of(other, now), clock_change_s(made, other));
}

bool ever_meet(const Reservation& made, const Reservation& other, TimeS now) {
  if (is_distant_maintenance(made, other, now)) return false;
  return any_meet(all_occurrences(made, now), all_occurrences(other, now), clock_change_s(made, other));
}

bool clash(const Reservation& made, const Reservation& other, TimeS now) {
  return compete_for_nodes(made, other) && meet(made, other, now);
}

bool ever_clash(const Reservation& made, const Reservation& other, TimeS now) {
  return compete_for_nodes(made, other) && ever_meet(made, other, now);
}

std::vector<std::string_view> reservation_names(std::string_view list) {
  std::vector<std::string_view> out;
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const std::string_view name = list.substr(0, comma);
    if (!name.empty() && std::ranges::find(out, name) == out.end()) out.push_back(name);
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  return out;
}

std::string generated_name(const Reservation& r) {
  std::string_view from = "resv";
  for (const std::string* names : {&r.groups, &r.users, &r.accounts})
    if (!names->empty()) from = *names;
  if (from.starts_with('-')) from.remove_prefix(1);
  return fmt::format("{}_{}", from.substr(0, from.find(',')), r.id);
}

void fields(codec::Archive& ar, ReservedNode& n) {
  ar("node", n.node);
  ar("cores", n.cores);
  ar("gres", n.gres, codec::since(15));
}

void fields(codec::Archive& ar, Reservation& r) {
  ar("id", r.id);
  ar("version", r.version);
  ar("name", r.name);
  ar("users", r.users);
  ar("accounts", r.accounts);
  ar("groups", r.groups);
  ar("user_ids", r.user_ids);
  ar("account_names", r.account_names);
  ar("users_denied", r.users_denied);
  ar("accounts_denied", r.accounts_denied);
  ar("flags", r.flags);
  ar("partition", r.partition);
  ar("features", r.features);
  ar("licenses", r.licenses);
  ar("burst_buffer", r.burst_buffer);
  ar("comment", r.comment);
  ar("watts", r.watts);
  ar("nodes", r.nodes);
  ar("whole_nodes", r.whole_nodes);
  ar("start", r.start);
  ar("end", r.end);
  ar("duration", r.duration);
  ar("max_start_delay_s", r.max_start_delay_s);
  ar("purge_after_s", r.purge_after_s);
  ar("idle_since", r.idle_since);
  ar("qos", r.qos, codec::since(11));
  ar("allowed_partitions", r.allowed_partitions, codec::since(11));
  ar("qos_denied", r.qos_denied, codec::since(11));
  ar("partitions_denied", r.partitions_denied, codec::since(11));
  ar("previous_end", r.previous_end, codec::since(17));
  ar("changed_at", r.changed_at, codec::since(17));
  ar("scripts", r.scripts, codec::since(17));
  ar("utc_offset_s", codec::present_bool(r.utc_offset_s), codec::since(19));
}

}  // namespace flurm::model

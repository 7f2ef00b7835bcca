// leader/reservation_keeper.cpp — see reservation_keeper.hpp.
#include "leader/reservation_keeper.hpp"

#include <algorithm>
#include <ctime>
#include <memory>
#include <optional>

#include "io/clock.hpp"
#include "io/worker.hpp"
#include "leader/scheduler.hpp"
#include "sched/timeline/reserve.hpp"

namespace flurm::ctld {
namespace {

namespace flag = model::resv_flag;

constexpr std::int64_t kExchangeEveryS = 5;

/// One that recurs is over, for this time.
bool turn_over(const model::Reservation& r, TimeS now) {
  if (!r.recurring() || r.has(flag::time_float)) return false;
  const bool unused = r.has(flag::purge_comp) && r.idle_since && now - r.idle_since >= r.purge_after_s;
  return r.end < now || (unused && r.start <= now);
}

/// It might want other nodes.
bool looks_for_nodes(const state::ClusterState& state, const model::Reservation& r) {
  if (r.has(flag::spec_nodes | flag::static_nodes | flag::maint | flag::gres) || (!r.whole_nodes && r.nodes.size() > 1))
    return false;
  return std::ranges::any_of(r.nodes, [&](const model::ReservedNode& reserved) {
    const model::Node* node = state.node(reserved.node);
    return !node || !node->usable() || (r.has(flag::replace) && !node->jobs.empty());
  });
}

void shift(TimeS& time, int days, int hours) {
  const std::time_t old = time.v;
  std::tm local{};
  localtime_r(&old, &local);
  local.tm_mday += days;
  local.tm_hour += hours;
  local.tm_isdst = -1;
  const std::time_t moved = std::mktime(&local);
  time = moved == -1 ? time + std::int64_t{days * 24 + hours} * 3600 : TimeS{moved};
}

}  // namespace

bool move_to_next_occurrence(model::Reservation& r, TimeS now) {
  int days = 0, hours = 0;
  const std::time_t seconds = r.period(now).start.v;
  std::tm begins{};
  localtime_r(&seconds, &begins);
  const int weekday = begins.tm_wday;  // 0: Sunday
  if (r.has(flag::time_float)) return false;
  if (r.has(flag::hourly))
    hours = 1;
  else if (r.has(flag::daily))
    days = 1;
  else if (r.has(flag::weekday))
    days = weekday == 5 ? 3 : weekday == 6 ? 2 : 1;
  else if (r.has(flag::weekend))
    days = weekday == 0 ? 6 : weekday == 6 ? 1 : 6 - weekday;
  else if (r.has(flag::weekly))
    days = 7;
  else
    return false;
  r.idle_since = {};
  shift(r.start, days, hours);
  shift(r.end, days, hours);
  return true;
}

void ReservationKeeper::look() {
  if (!keeping_ && !context_.replica.snapshot()->reservations.empty()) io::spawn(keep());
}

void ReservationKeeper::nodes_taken() {
  exchanged_ = {};
  if (!keeping_) io::spawn(keep());
}

io::Task<> ReservationKeeper::keep() {
  keeping_ = true;
  const auto state = context_.replica.snapshot();
  const TimeS now = io::now();
  const bool exchange = now - exchanged_ >= kExchangeEveryS;
  if (exchange) exchanged_ = now;
  const auto cluster = std::make_shared<std::optional<sched::Cluster>>();  // made when the first one needs it
  for (const auto& reservation : state->reservations) {
    state::PutReservation command{.reservation = *reservation, .replaces = reservation->version, .moved_only = true};
    if (turn_over(*reservation, now)) {
      if (!move_to_next_occurrence(command.reservation, now)) continue;
      command.next_occurrence = true;
    } else if (exchange && looks_for_nodes(*state, *reservation)) {
      auto work = io::on_worker(context_.loop, [view = scheduler_view(*state), cluster, reservation, now] {
        if (!*cluster) cluster->emplace(view);
        return sched::exchanged(view, **cluster, *reservation, now);
      });
      command.reservation.nodes = co_await work;
      if (command.reservation.nodes == reservation->nodes) continue;
    } else {
      continue;
    }
    log(Level::info, "reservation.move", {{"name", reservation->name}, {"next", command.next_occurrence}});
    auto proposal = context_.replica.propose(std::move(command));
    const Result<state::Reply> reply = co_await proposal;
    if (!reply) break;
  }
  keeping_ = false;
}

}  // namespace flurm::ctld

// dbd/export/history.cpp — see history.hpp.
#include "dbd/export/history.hpp"

#include <algorithm>
#include "acct_wire/translate.hpp"
#include "base/words.hpp"
#include "fmt/format.h"

namespace flurm::dbd {
namespace {

/// An event of the cluster itself ends with the next one.
Result<void> send_event(HistoryExport& to, const acct::Event& event, bool is_new) {
  FLURM_TRY_VOID(to.invalidate_usage(is_new ? event.start : event.end));
  if (event.node.empty()) {
    FLURM_TRY_VOID(to.daemon.send(wire::MsgType::DBD_CLUSTER_TRES,
                                  wire::DbdClusterTres{event.cluster_nodes, event.start, event.tres}));
    return {};
  }
  const wire::DbdNodeState down{.hostlist = event.node,
                                .reason = event.reason,
                                .reason_uid = event.reason_uid,
                                .new_state = wire::DbdNodeState::down,
                                .event_time = event.start,
                                .state = event.state,
                                .tres_str = event.tres};
  const wire::DbdNodeState up{.hostlist = event.node, .new_state = wire::DbdNodeState::up, .event_time = event.end};
  if (is_new) FLURM_TRY_VOID(to.daemon.send(wire::MsgType::DBD_NODE_STATE, down));
  if (event.end) FLURM_TRY_VOID(to.daemon.send(wire::MsgType::DBD_NODE_STATE, up));
  return {};
}

/// slurmdbd can only append to the events of a node.
Result<void> export_events(HistoryExport& to) {
  const auto is_reportable = [](const acct::Event& event) {
    return !event.tres.empty() && (!event.node.empty() || event.state == 0);
  };
  std::map<std::string, acct::Event> latest;
  to.table("_event_table").each("ORDER BY time_start", {}, [&](const SlurmRow& row) {
    if (const acct::Event event = event_of(row, to.cluster); is_reportable(event)) latest[event.node] = event;
  });
  std::vector<acct::Event> events = to.source.events({.clusters = {to.cluster}});
  std::ranges::sort(events, {}, [](const acct::Event& event) { return std::tie(event.start, event.node); });
  for (const acct::Event& event : events) {
    if (!is_reportable(event)) continue;
    const acct::Event& theirs = latest[event.node];
    const bool is_new = event.start > theirs.start;
    if (is_new || (event.start == theirs.start && event.end && !theirs.end && !event.node.empty()))
      FLURM_TRY_VOID(to.record("events", event.node, send_event(to, event, is_new)));
  }
  return {};
}

/// With TrackSlurmctldDown, the old database can end with an outage of the whole cluster. A registration ends it.
Result<void> end_controller_outage(HistoryExport& to) {
  acct::Event registered, outage;
  to.table("_event_table").each("WHERE node_name = '' AND time_end = 0", {}, [&](const SlurmRow& row) {
    (row.flag("state") ? outage : registered) = event_of(row, to.cluster);
  });
  if (!outage.start || !registered.start) return {};
  for (const acct::Event& event : to.source.events({.clusters = {to.cluster}})) {
    if (!event.node.empty() || event.start != outage.start || !event.end) continue;
    registered.start = event.end;
    return to.record("events", to.cluster, send_event(to, registered, true));
  }
  return {};
}

/// ",4,-7": a sign excludes the association.
std::string their_assoc_list(const HistoryExport& to, const std::string& list) {
  std::string translated;
  for (const std::string_view item : split_names(list)) {
    const std::string_view sign = item.substr(0, item.starts_with('-') ? 1 : 0);
    for (const std::uint32_t own : acct::numbers({std::string(item.substr(sign.size()))}))
      if (const std::uint32_t id = to.books.their_assoc(to.cluster, own))
        translated += fmt::format("{}{}{}", translated.empty() ? "" : ",", sign, id);
  }
  return translated;
}

Result<void> send_reservation(HistoryExport& to, const acct::Reservation& own, const acct::Reservation* other) {
  FLURM_TRY_VOID(to.invalidate_usage(other && !own.deleted ? std::min(own.end, other->end) : own.start));
  wire::ReservationRec message = acct::to_wire(own);
  message.assocs = their_assoc_list(to, own.assocs);
  message.time_start_prev = own.start - 1;  // of a removal: before it began
  FLURM_TRY_VOID(to.daemon.send(own.deleted ? wire::MsgType::DBD_REMOVE_RESV : wire::MsgType::DBD_ADD_RESV, message));
  return {};
}

Result<void> export_reservations(HistoryExport& to) {
  std::map<std::pair<std::uint32_t, TimeS>, acct::Reservation> theirs;
  to.table("_resv_table").each("", {}, [&](const SlurmRow& row) {
    const acct::Reservation each = reservation_of(row, to.cluster, {});
    theirs[{each.id, each.start}] = each;
  });
  const auto content = [](const acct::Reservation& r) { return std::tie(r.end, r.nodes, r.tres, r.flags, r.deleted); };
  for (const acct::Reservation& own : to.source.reservations({to.cluster})) {
    const auto found = theirs.find({own.id, own.start});
    const acct::Reservation* other = found == theirs.end() ? nullptr : &found->second;
    if (other ? content(*other) != content(own) : !own.deleted)
      FLURM_TRY_VOID(to.record("reservations", own.name, send_reservation(to, own, other)));
  }
  return {};
}

}  // namespace

Result<void> HistoryExport::run() {
  FLURM_TRY_VOID(daemon.use_cluster(cluster));
  FLURM_TRY_VOID(end_controller_outage(*this));
  FLURM_TRY_VOID(export_events(*this));
  FLURM_TRY_VOID(export_reservations(*this));
  FLURM_TRY_VOID(export_jobs(*this));
  FLURM_TRY_VOID(invalidate_usage(std::exchange(outdated_from, {})));  // an hourly rollup may have run meanwhile
  return daemon.commit();
}

Result<void> HistoryExport::record(const char* kind, const std::string& name, const Result<void>& sent) {
  if (!sent && sent.error().code != Errc::error) return sent;
  if (sent)
    ++report.counts[kind];
  else
    report.failures.push_back(fmt::format("{} of cluster {}: {}: {}", kind, cluster, name, sent.error().text));
  return {};
}

/// When it started, slurmdbd charged the jobs that it took for running up to now. A rollup would not remove those rows.
Result<void> HistoryExport::invalidate_usage(TimeS from) {
  if (!from || (outdated_from && outdated_from <= from)) return {};
  outdated_from = from;
  FLURM_TRY_VOID(daemon.commit());
  target.execute(
      fmt::format("UPDATE `{0}_last_ran_table` SET hourly_rollup = LEAST(hourly_rollup, {1}), "
                  "daily_rollup = LEAST(daily_rollup, {1}), monthly_rollup = LEAST(monthly_rollup, {1})",
                  cluster, from.v));
  for (const char* kind : {"assoc", "wckey", "qos"})
    for (const char* period : {"hour", "day", "month"}) {
      const std::string name = fmt::format("{}_{}_usage_{}_table", cluster, kind, period);
      if (SlurmTable(target, name).has("time_start"))
        target.execute(fmt::format("DELETE FROM `{}` WHERE time_start >= {}", name, from.v));
    }
  return {};
}

}  // namespace flurm::dbd

// dbd/ingest/node_records.cpp — nodes that went down and came back, clusters' resources, reservations.
#include <algorithm>
#include <tuple>

#include "base/hostlist.hpp"
#include "dbd/common/translate.hpp"
#include "dbd/ingest/records.hpp"
#include "model/node.hpp"

namespace flurm::dbd {

namespace {

std::vector<acct::Event> open_events(Reporter& reporter, std::vector<std::string> nodes = {}) {
  store::EventFilter filter;
  filter.clusters = {reporter.cluster};
  filter.nodes = std::move(nodes);
  filter.open_only = true;
  return reporter.writer.events(filter);
}

/// An instance is stored in the node's last power-down event. A node without one gets one of no duration.
/// Source: slurm 26.05 src/plugins/accounting_storage/mysql/as_mysql_cluster.c as_mysql_node_update().
void record_instance(Reporter& reporter, const std::string& node, const wire::DbdNodeState& m) {
  std::vector<acct::Event> events = reporter.writer.events({.clusters = {reporter.cluster}, .nodes = {node}});
  std::ranges::sort(events, std::ranges::greater(), &acct::Event::start);
  acct::Event event{
      .cluster = reporter.cluster, .node = node, .state = model::node_flag::powered_down, .reason = "node-update"};
  event.start = event.end = m.event_time ? m.event_time : reporter.now;
  for (const acct::Event& each : events) {
    if (each.state & model::node_flag::powered_down) {
      event = each;
      break;
    }
    if (each.start == event.start) event.start = event.end = each.start - 1;  // the start is the key
  }
  event.extra = m.extra;
  event.instance_id = m.instance_id;
  event.instance_type = m.instance_type;
  reporter.writer.put(event);
}

/// `old` with the values that a change gives.
acct::Reservation merged(acct::Reservation old, const acct::Reservation& change) {
  using R = acct::Reservation;
  for (const auto text : {&R::assocs, &R::nodes, &R::node_inx, &R::tres, &R::name})
    if (!(change.*text).empty()) old.*text = change.*text;
  old.comment = change.comment;
  if (change.end) old.end = change.end;
  if (change.flags != kNoVal64) old.flags = change.flags;
  if (old.start != change.start) old.unused_wall = 0;
  old.start = change.start;
  return old;
}

/// Stores a record in place of `old`, and marks the hours in which the two differ.
void replace(Reporter& reporter, const acct::Reservation& old, const acct::Reservation& fresh, bool compares_amounts) {
  const auto amounts = [](const acct::Reservation& r) { return std::tie(r.assocs, r.nodes, r.tres, r.flags); };
  if (old.start != fresh.start || old.deleted != fresh.deleted || (compares_amounts && amounts(old) != amounts(fresh)))
    reporter.touch(fresh.start);
  else if (old.end != fresh.end)
    reporter.touch(std::max(fresh.start, std::min(old.end, fresh.end) - 1));  // its last hour sums up the unused time
  reporter.writer.put(fresh);
}

}  // namespace

void record_node_state(Reporter& reporter, const wire::DbdNodeState& m) {
  const auto nodes = HostSet::parse(m.hostlist);
  if (!nodes) return;
  for (const std::string& node : nodes->names()) {
    if (m.new_state == wire::DbdNodeState::update) {
      record_instance(reporter, node, m);
      continue;
    }
    std::vector<acct::Event> open = open_events(reporter, {node});
    auto old = std::ranges::find(open, node, &acct::Event::node);
    if (m.new_state == wire::DbdNodeState::down) {
      if (old != open.end() && old->state == m.state && old->reason == m.reason) continue;
      reporter.touch(m.event_time);
      if (old != open.end() && old->start != m.event_time) {
        old->end = m.event_time;
        reporter.writer.put(*old);
      }
      acct::Event event;
      event.cluster = reporter.cluster;
      event.node = node;
      event.start = m.event_time;
      event.state = m.state;
      event.reason = m.reason;
      event.reason_uid = m.reason_uid;
      event.tres = m.tres_str;
      event.extra = m.extra;
      event.instance_id = m.instance_id;
      event.instance_type = m.instance_type;
      reporter.writer.put(event);
    } else if (old != open.end()) {
      reporter.touch(m.event_time);
      old->end = m.event_time;
      reporter.writer.put(*old);
    }
  }
}

bool record_cluster_tres(Reporter& reporter, const wire::DbdClusterTres& m, bool& first, bool& nodes_changed) {
  std::vector<acct::Event> open = open_events(reporter);
  // It is back.
  for (acct::Event& each : open)
    if (each.node.empty() && each.state != 0) {
      each.end = std::max(m.event_time, each.start);
      reporter.touch(each.end);
      reporter.writer.put(each);
    }
  // Up to 0.4.0, flurmctld left a removed node down for ever.
  for (acct::Event& each : open)
    if (each.reason == "removed from the configuration") {
      each.end = each.start;
      reporter.touch(each.start);
      reporter.writer.put(each);
    }
  std::erase_if(open, [](const acct::Event& each) { return static_cast<bool>(each.end); });
  auto old = std::ranges::find_if(open, [](const acct::Event& e) { return e.node.empty() && e.state == 0; });
  first = old == open.end();
  nodes_changed = !first && old->cluster_nodes != m.cluster_nodes;
  if (!first && !nodes_changed && old->tres == m.tres_str) return false;
  // Other resources: what was open belonged to the old ones, and the controller tells it again.
  if (!first)
    for (acct::Event& each : open) {
      each.end = std::max(m.event_time, each.start);
      reporter.writer.put(each);
    }
  acct::Event event;
  event.cluster = reporter.cluster;
  event.start = m.event_time;
  event.cluster_nodes = m.cluster_nodes;
  event.tres = m.tres_str;
  event.reason = "Cluster Registered TRES";
  reporter.touch(m.event_time);
  reporter.writer.put(event);
  return true;
}

void record_controller_down(Reporter& reporter) {
  const std::vector<acct::Event> open = open_events(reporter);
  const auto registered =
      std::ranges::find_if(open, [](const acct::Event& e) { return e.node.empty() && e.state == 0; });
  if (registered == open.end()) return;
  acct::Event event;
  event.cluster = reporter.cluster;
  event.start = reporter.now;
  event.state = 1;  // down
  event.tres = registered->tres;
  event.reason = "slurmctld disconnect";
  reporter.touch(reporter.now);
  reporter.writer.put(event);
}

void flush_jobs(Reporter& reporter, TimeS when) {
  store::JobFilter filter;
  filter.clusters = {reporter.cluster};
  filter.unfinished_only = true;
  for (acct::Job& job : reporter.writer.jobs(filter)) {
    reporter.touch(when);
    if (job.state == acct::job_suspended) job.suspended = when.v - job.suspended;
    job.state = acct::job_cancelled;
    job.end = when;
    job.modified = reporter.now;
    reporter.writer.put(job);
    for (acct::Suspension& each : reporter.writer.suspensions(job.db_index)) {
      if (each.end) continue;
      each.end = when;
      reporter.writer.put(each);
    }
    for (acct::Step& step : reporter.writer.steps(job.db_index)) {
      if (step.end) continue;
      if (step.state == acct::job_suspended) step.suspended = when.v - step.suspended;
      step.state = acct::job_cancelled;
      step.end = when;
      reporter.writer.put(step);
    }
  }
}

void record_reservation(Reporter& reporter, wire::MsgType type, const wire::ReservationRec& m) {
  acct::Reservation wish = to_acct(m);
  wish.cluster = reporter.cluster;
  std::vector<acct::Reservation> records = reporter.writer.reservations({reporter.cluster}, {wish.id});
  auto old = std::ranges::find(records, wish.start, &acct::Reservation::start);
  if (old == records.end() && type == wire::MsgType::DBD_MODIFY_RESV)
    old = std::ranges::find(records, m.time_start_prev, &acct::Reservation::start);
  if (type == wire::MsgType::DBD_REMOVE_RESV) {
    if (old == records.end()) return;
    const TimeS removed = m.time_start_prev ? m.time_start_prev : reporter.now;
    acct::Reservation ended = *old;
    ended.end = old->end ? std::min(old->end, removed) : removed;
    ended.deleted = old->start >= removed;  // it never was in force
    return replace(reporter, *old, ended, false);
  }
  if (old == records.end()) {
    reporter.touch(wish.start);
    return reporter.writer.put(wish);
  }
  // One that is added again, as after a change of the nodes, describes the present.
  replace(reporter, *old, merged(*old, wish), type == wire::MsgType::DBD_MODIFY_RESV);
  if (old->start == wish.start) return;
  acct::Reservation ended = *old;
  ended.deleted = old->start >= std::min(reporter.now, wish.start);  // it was moved before it began
  ended.end = wish.start;
  replace(reporter, *old, ended, false);
}

}  // namespace flurm::dbd

// http_api/audit.cpp — see audit.hpp.
#include "http_api/audit.hpp"

#include <algorithm>

#include "base/time_zone.hpp"
#include "http_api/audit_query.hpp"
#include "state/audit/name_list.hpp"
#include "state/audit/text.hpp"

namespace flurm::api {
namespace {

/// A page ends early once its JSON has this size.
constexpr std::size_t kAuditPageBytes = 8 << 20;

using AuditItems = std::vector<const state::audit::Item*>;

Json audit_item_json(const state::audit::Item& item) {
  Json changes = Json::list();
  for (const state::audit::Change& each : item.changes)
    changes.add(Json::object().set("field", each.field).set("old", each.before).set("new", each.after));
  return Json::object()
      .set("kind", state::audit::kind_name(item.kind))
      .set("names", item.names)
      .set("count", item.count)
      .set("truncated", item.truncated)
      .set("changes", changes);
}

Json audit_record_json(const state::audit::Record& record, const AuditItems& items, bool shows_source) {
  const state::audit::Origin& origin = record.origin;
  Json objects = Json::list();
  for (const state::audit::Item* item : items) objects.add(audit_item_json(*item));
  return Json::object()
      .set("id", record.id)
      .set("time", record.time)
      .set("uid", origin.uid == kNoVal32 ? std::nullopt : std::optional(origin.uid))
      .set("user", origin.user)
      .set("address", shows_source ? origin.address : "")
      .set("via", origin.via)
      .set("request", shows_source ? origin.request : "")
      .set("action", record.action)
      .set("result", record.result)
      .set("objects", objects);
}

std::string time_with_zone(TimeS time) { return kLocalZone.text(time, "%FT%T%z"); }

/// Stored values have their backslashes escaped already.
std::string quoted_value(std::string_view value) {
  std::string out = "\"";
  for (const char each : value) out.append(each == '"' ? "\\" : "") += each;
  return out + '"';
}

std::string audit_record_text(const state::audit::Record& record, const AuditItems& items, bool shows_source) {
  const state::audit::Origin& origin = record.origin;
  std::string out = fmt::format("{}  {}  {}", record.id, time_with_zone(record.time), record.action);
  if (record.result != "success") out += fmt::format(" ({})", record.result);
  if (origin.uid != kNoVal32) out += fmt::format("  by {}({})", origin.user, origin.uid);
  if (shows_source && !origin.address.empty()) out += " from " + origin.address;
  out += fmt::format("{}via {}\n", origin.uid == kNoVal32 ? "  " : " ", origin.via);
  for (const state::audit::Item* item : items) {
    out += fmt::format("    {} {}", state::audit::kind_name(item->kind), item->names);
    if (item->count > 1) out += fmt::format(" ({} in all)", item->count);
    out += item->truncated ? " (truncated)\n" : "\n";
    for (const state::audit::Change& each : item->changes)
      out += fmt::format("        {}: {} -> {}\n", each.field, quoted_value(each.before), quoted_value(each.after));
  }
  return out;
}

Json evictions_json(const state::audit::Share& share) {
  return Json::object().set("count", share.evicted).set("until", share.evicted_until);
}

std::string evictions_text(const state::audit::Share& share, std::string_view whose, TimeS since) {
  if (share.evicted == 0 || share.evicted_until < since) return "";
  return fmt::format("note: AuditMaxSize was reached; some records of {} up to {} were evicted\n", whose,
                     time_with_zone(share.evicted_until));
}

/// The trail has requests and quarantines, but not what else takes a node out of service, such as its silence.
std::string unrecorded_outage(const State& state, const AuditQuery& query, const Viewer& viewer) {
  const model::Node* node = query.kind == state::audit::Kind::node ? state.node(query.name) : nullptr;
  if (!node || node->reason.empty() || !viewer.may(Action::view_node_events)) return "";
  const std::string reason = state::audit::escaped(node->reason, state::audit::kValueBytesMax);
  const auto sets_reason = [&](const state::audit::Item& item) {
    const auto change = std::ranges::find(item.changes, "reason", &state::audit::Change::field);
    return item.kind == state::audit::Kind::node && change != item.changes.end() && change->after == reason &&
           state::audit::list_has(item.names, query.name);
  };
  for (const state::audit::Record* record : state::audit::all_records(state.audit_trail))
    if (record->time >= node->reason_time && std::ranges::any_of(record->items, sets_reason)) return "";
  return fmt::format("no record has the present reason of node {0}, \"{1}\" since {2}; see 'flurm explain --node {0}'",
                     node->config.name, printable(node->reason), time_with_zone(node->reason_time));
}

std::string other_trail(const State& state, const AuditQuery& query) {
  const bool is_about_accounts = query.kind ? *query.kind >= state::audit::Kind::account : !query.user.empty();
  if (!state.settings.accounting || !is_about_accounts) return "";
  return "'sacctmgr list transactions' has the changes to accounting that this trail lacks; with slurmdbd, those are "
         "all changes by sacctmgr";
}

}  // namespace

Result<Report> audit_records(const auth::Users& users, const Asked& asked) {
  FLURM_TRY(const AuditQuery query, AuditQuery::parse(users, asked));
  const state::audit::Trail& trail = asked.state->audit_trail;
  std::vector<const state::audit::Record*> records = state::audit::all_records(trail);
  std::erase_if(records, [&](const state::audit::Record* each) { return !query.matches(*each); });
  std::ranges::sort(records, std::greater(), &state::audit::Record::id);

  Report report;
  Json list = Json::list();
  std::uint64_t listed = 0, bytes = 0, last_id = 0;
  std::optional<std::uint64_t> next_before;
  for (const state::audit::Record* record : records) {
    const std::optional<AuditItems> items = query.shown_items(*record, asked.viewer);
    if (!items) continue;
    if (listed++ == query.limit || bytes >= kAuditPageBytes) {
      next_before = last_id;
      break;
    }
    const bool shows_source = asked.viewer.may(Action::view_audit_details, {.uid = record->origin.uid});
    const Json entry = audit_record_json(*record, *items, shows_source);
    bytes += entry.text().size();
    list.add(entry);
    report.text += audit_record_text(*record, *items, shows_source);
    last_id = record->id;
  }
  if (listed == 0) report.text = "no audit records match\n";
  if (next_before) report.text += fmt::format("older records match too; continue with --before {}\n", *next_before);
  const TimeS since = std::max(query.since, asked.state->now - std::int64_t{trail.limits.retention_s});
  report.text += evictions_text(trail.operators, "operators", since) + evictions_text(trail.users, "users", since);
  Json notes = Json::list();
  for (const std::string& note :
       {unrecorded_outage(*asked.state, query, asked.viewer), other_trail(*asked.state, query)}) {
    if (note.empty()) continue;
    notes.add(note);
    report.text += "note: " + note + "\n";
  }
  report.json.set("records", list)
      .set("notes", notes)
      .set("next_before", next_before)
      .set("evicted",
           Json::object().set("operators", evictions_json(trail.operators)).set("users", evictions_json(trail.users)));
  return report;
}

}  // namespace flurm::api

// replica/audit_log.cpp — see audit_log.hpp.
#include "replica/audit_log.hpp"

#include "base/log.hpp"
#include "state/audit/name_list.hpp"
#include "state/audit/text.hpp"

namespace flurm::ctld {
namespace {

void log_audit_item(const state::audit::Record& record, const state::audit::Item& item) {
  std::string names = item.names;
  if (state::audit::cut_list(names, state::audit::kValueBytesMax) || item.truncated) names += "...";
  // A crontab's commands can contain passwords, and logs go into bug reports.
  const bool has_values = !item.changes.empty() && item.kind != state::audit::Kind::crontab;
  const std::vector<state::audit::Change> blank(1);
  const state::audit::Origin& origin = record.origin;
  for (const state::audit::Change& change : has_values ? item.changes : blank)
    log(Level::info, "audit.change",
        {{"id", record.id},
         {"action", record.action},
         {"uid", origin.uid == kNoVal32 ? "" : std::to_string(origin.uid)},
         {"user", origin.user},
         {"from", origin.address},
         {"via", origin.via},
         {"kind", state::audit::kind_name(item.kind)},
         {"names", names},
         {"field", change.field},
         {"old", change.before},
         {"new", change.after}});
}

}  // namespace

void AuditLog::state_changed() {
  const state::audit::Trail& trail = replica_.audit_trail();
  if (trail.next_id != logged_.next_id)
    for (const state::audit::Record* record : state::audit::new_records(logged_, trail))
      if (record->time >= started_)
        for (const state::audit::Item& item : record->items) log_audit_item(*record, item);
  logged_ = trail;
}

}  // namespace flurm::ctld

// dbd/modify/changes_qos.cpp — QOS, TRES and wckeys made, changed and taken away.
#include <algorithm>

#include "acct/edit.hpp"
#include "dbd/common/select.hpp"
#include "dbd/common/translate.hpp"
#include "dbd/modify/changes.hpp"
#include "fmt/format.h"

namespace flurm::dbd {
namespace {

/// Since 25.05, pending and running jobs prevent the deletion of their QOS or wckey. Names one such job per cluster.
Outcome check_no_active_jobs(const Change& change, const std::function<bool(const acct::Job&)>& uses_it) {
  if (change.actor.version < wire::v25_05) return Outcome::done();
  std::vector<std::string> active;
  const auto read = change.store.read([&](store::Reader& reader) {
    store::JobFilter filter;
    filter.unfinished_only = true;
    for (const auto& [name, cluster] : change.books.clusters.rows()) {
      if (cluster->deleted) continue;
      filter.clusters = {name};
      for (const acct::Job& job : reader.jobs(filter)) {
        const acct::Assoc* assoc = change.books.find_assoc(name, job.assoc_id);
        if (!assoc || job.state > acct::job_suspended || !uses_it(job)) continue;
        active.push_back(fmt::format("JobID = {:<10} {}", job.job_id, describe(change.books, *assoc, true)));
        break;
      }
    }
  });
  if (!read) return Outcome::refused(read.error().code, read.error().text);
  return active.empty() ? Outcome::done() : Outcome::list(std::move(active), Errc::jobs_running_on_assoc);
}

}  // namespace

Outcome add_qos(const Change& change, const wire::QosList& message) {
  for (const wire::QosRec& each : message.list) {
    if (each.name.empty()) return Outcome::refused(Errc::error, "Failed to add qos.");
    const acct::Qos* old = change.books.find_qos(each.name);
    if (old && !old->deleted) continue;
    acct::Qos qos;
    qos.id = old ? old->id : change.books.next_qos_id++;
    qos.name = each.name;
    qos.created = old ? old->created : change.now;
    qos.modified = change.now;
    dbd::change(qos, each, change.actor.version);
    if (acct::preemption_loop(change.books, qos.id, qos.preempt))
      return Outcome::refused(Errc::qos_preemption_loop, "QOS Preemption loop detected");
    change.books.qos.set(qos.id, std::move(qos));
    change.note(each.name, in_words(each));
  }
  return Outcome::done();
}

Outcome modify_qos(const Change& change, const wire::ModifyQos& message) {
  const std::string wishes = in_words(message.rec);
  if (wishes.empty()) return Outcome::unaffected();
  std::vector<std::string> names;
  std::string where;
  for (std::uint32_t id : select_qos(change.books, message.cond, false)) {
    acct::Qos changed = *change.books.qos.find(id);
    dbd::change(changed, message.rec, change.actor.version);
    changed.modified = change.now;
    if (acct::preemption_loop(change.books, id, changed.preempt))
      return Outcome::refused(Errc::qos_preemption_loop, "QOS Preemption loop detected");
    names.push_back(changed.name);
    where += fmt::format("{}name='{}'", where.empty() ? "(" : " || ", changed.name);
    change.books.qos.set(id, std::move(changed));
  }
  if (names.empty()) return Outcome::nothing();
  change.note(where + ")", wishes);
  return Outcome::list(std::move(names));
}

Outcome remove_qos(const Change& change, const wire::QosCond& cond) {
  std::vector<std::string> names;
  std::string where;
  const std::vector<std::uint32_t> ids = select_qos(change.books, cond, false);
  const auto uses_qos = [&](const acct::Job& job) { return std::ranges::count(ids, job.qos_id) != 0; };
  if (Outcome checked = check_no_active_jobs(change, uses_qos); !checked.changed()) return checked;
  for (std::uint32_t id : ids) {
    const std::string name = change.books.qos.find(id)->name;
    bool used = false;
    const auto read = change.store.read([&](store::Reader& reader) { used = reader.has_jobs_of_qos(id); });
    if (!read) return Outcome::refused(read.error().code, read.error().text);
    acct::forget_qos(change.books, id, change.now);
    if (used) {
      // Jobs refer to its number: it stays, without limits.
      acct::Qos kept;
      kept.id = id;
      kept.name = name;
      kept.description = change.books.qos.find(id)->description;
      kept.flags = change.books.qos.find(id)->flags;
      kept.created = change.books.qos.find(id)->created;
      kept.modified = change.now;
      kept.deleted = true;
      change.books.qos.set(id, std::move(kept));
    } else {
      change.books.qos.erase(id);
    }
    names.push_back(name);
    where += fmt::format("{}id={}", where.empty() ? "" : " || ", id);
  }
  if (names.empty()) return Outcome::nothing();
  change.note(where, "");
  return Outcome::list(std::move(names));
}

Outcome add_tres(const Change& change, const wire::TresList& message) {
  for (const wire::TresRec& each : message.list) {
    if (each.type.empty() || change.books.find_tres(each.type, each.name)) continue;
    acct::Tres tres;
    tres.id = change.books.next_tres_id++;
    tres.type = each.type;
    tres.name = each.name;
    change.books.tres.set(tres.id, std::move(tres));
    change.note(fmt::format("id={}", change.books.next_tres_id - 1),
                fmt::format("type='{}', name='{}'", each.type, each.name));
  }
  return Outcome::done();
}

bool make_default_wckey(const Change& change, const std::string& cluster, const std::string& user,
                        const std::string& name) {
  const acct::Wckey* chosen = change.books.find_wckey(cluster, user, name);
  if (!chosen || chosen->deleted) return false;
  const std::uint32_t chosen_id = chosen->id;
  for (const acct::Wckey* each : change.books.wckeys.of_user(user)) {
    const std::uint32_t id = each->id;
    if (each->cluster != cluster || each->is_default == (id == chosen_id)) continue;
    acct::Wckey changed = *each;
    changed.is_default = id == chosen_id;
    changed.modified = change.now;
    change.books.wckeys.set(id, std::move(changed));
  }
  return true;
}

Outcome add_wckeys(const Change& change, const wire::WckeyList& message) {
  for (const wire::WckeyRec& each : message.list) {
    if (each.cluster.empty() || each.user.empty())
      return Outcome::refused(Errc::error, "A wckey needs a cluster and a user");
    const acct::Wckey* old = change.books.find_wckey(each.cluster, each.user, each.name);
    if (!old || old->deleted) {
      acct::Wckey wckey;
      wckey.cluster = each.cluster;
      acct::number_as(change.books, wckey, old);
      wckey.user = each.user;
      wckey.name = each.name;
      wckey.created = wckey.modified = change.now;
      change.as(wire::MsgType::DBD_ADD_WCKEYS)
          .note(fmt::format("id_wckey={}", wckey.number()),
                fmt::format("wckey='{}', user='{}'", each.name, each.user), each.cluster);
      change.books.wckeys.set(wckey.id, std::move(wckey));
    }
    if (each.is_def == 1) make_default_wckey(change, each.cluster, each.user, each.name);
  }
  return Outcome::done();
}

Outcome remove_wckeys(const Change& change, const wire::WckeyCond& cond) {
  std::vector<std::string> names;
  const WckeyFilter filter{cond};
  std::set<std::pair<std::string, std::uint32_t>> selected;
  for (const auto& [id, each] : change.books.wckeys.rows())
    if (!each->deleted && filter.matches(*each)) selected.emplace(each->cluster, each->number());
  const auto uses_wckey = [&](const acct::Job& job) { return selected.contains({job.cluster, job.wckey_id}); };
  if (Outcome checked = check_no_active_jobs(change, uses_wckey); !checked.changed()) return checked;
  for (const auto& [id, each] : change.books.wckeys.copy()) {
    if (each->deleted || !filter.matches(*each)) continue;
    acct::Wckey kept = *each;
    kept.deleted = true;
    kept.is_default = false;
    kept.modified = change.now;
    change.books.wckeys.set(id, std::move(kept));
    names.push_back(fmt::format("C = {:<10} W = {:<20} U = {:<9}", each->cluster, each->name, each->user));
  }
  if (names.empty()) return Outcome::nothing();
  change.note(fmt::format("{} wckeys", names.size()), "");
  return Outcome::list(std::move(names));
}

}  // namespace flurm::dbd

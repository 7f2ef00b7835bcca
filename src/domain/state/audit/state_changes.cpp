// state/audit/state_changes.cpp — see state_changes.hpp.
#include "state/audit/state_changes.hpp"

#include <map>

#include "state/audit/budget_changes.hpp"
#include "state/audit/groups.hpp"
#include "state/audit/objects.hpp"

namespace flurm::state::audit {
namespace {

/// Turns the differences from a default object into those of an object that was created or deleted.
void mark_existence(std::vector<Change>& changes, bool existed, bool exists) {
  if (existed == exists) return;
  for (Change& change : changes) (exists ? change.before : change.after).clear();
  changes.insert(changes.begin(), {"exists", value_text(existed), value_text(exists)});
}

std::string object_name(const model::Trigger& trigger) { return std::to_string(trigger.id); }
std::string object_name(const auto& object) { return object.name; }
Owner object_owner(const model::Trigger& trigger) { return {.uid = trigger.user_id}; }
Owner object_owner(const auto&) { return {}; }

class Comparison {
 public:
  Comparison(const ClusterState& before, const ClusterState& after, const Origin& origin)
      : before_(before), after_(after), origin_(origin) {}

  std::vector<Item> run() && {
    if (auto changes = cluster_changes(before_, after_); !changes.empty())
      items_.push_back({Kind::cluster, after_.settings.cluster_name, std::move(changes)});
    compare_lists(Kind::partition, before_.partitions, after_.partitions);
    compare_lists(Kind::reservation, before_.reservations, after_.reservations);
    compare_nodes();
    compare_lists(Kind::trigger, before_.triggers, after_.triggers);
    compare_crontabs();
    compare_sign_ins();
    add_budget_changes(before_, after_, items_);
    compare_steps();
    compare_jobs();
    return std::move(items_);
  }

 private:
  template <class T>
  using List = std::vector<std::shared_ptr<const T>>;

  template <class T>
  void compare_lists(Kind kind, const List<T>& before, const List<T>& after) {
    if (before == after) return;
    Groups groups(kind);
    const auto compare = [&](const T* old, const T* now) {
      if (old && now && (old == now || *old == *now)) return;
      const T blank{};
      auto changes =
          field_changes(object_values(before_, old ? *old : blank), object_values(after_, now ? *now : blank));
      mark_existence(changes, old != nullptr, now != nullptr);
      const T& object = now ? *now : *old;
      if (!changes.empty()) groups.add(object_name(object), std::move(changes), object_owner(object));
    };
    std::map<std::string, const T*> unmatched;
    for (const auto& each : before) unmatched.emplace(object_name(*each), each.get());
    for (const auto& each : after) {
      const auto old = unmatched.extract(object_name(*each));
      compare(old ? old.mapped() : nullptr, each.get());
    }
    for (const auto& each : unmatched) compare(each.second, nullptr);
    groups.finish(items_);
  }

  void compare_nodes() {
    Groups groups(Kind::node);
    const model::Node blank;
    PersistentMap<model::Node>::diff(before_.nodes, after_.nodes, [&](std::uint64_t, const auto& old, const auto& now) {
      const bool existed = old && !old->removed, exists = now && !now->removed;
      auto changes = node_changes(existed ? *old : blank, exists ? *now : blank);
      mark_existence(changes, existed, exists);
      if (!changes.empty()) groups.add((now ? now : old)->config.name, std::move(changes));
    });
    groups.finish(items_);
  }

  std::string user_name(std::uint32_t uid) const {
    return uid == origin_.uid && !origin_.user.empty() ? origin_.user : std::to_string(uid);
  }

  void compare_crontabs() {
    Groups groups(Kind::crontab);
    const auto compare = [&](std::uint64_t, const auto& old, const auto& now) {
      if (old && now && old->text == now->text) return;
      auto changes = crontab_changes(old ? std::string_view(old->text) : "", now ? std::string_view(now->text) : "");
      mark_existence(changes, old != nullptr, now != nullptr);
      const std::uint32_t uid = (now ? now : old)->user_id;
      groups.add(user_name(uid), std::move(changes), {.uid = uid});
    };
    PersistentMap<model::Crontab>::diff(before_.crontabs, after_.crontabs, compare);
    groups.finish(items_);
  }

  void compare_sign_ins() {
    Groups groups(Kind::user);
    const auto counts = [](const auto& user) -> FieldValues {
      return {{"links", std::to_string(user ? user->links.size() : 0)},
              {"sessions", std::to_string(user ? user->sessions.size() : 0)}};
    };
    const auto compare = [&](std::uint64_t, const auto& old, const auto& now) {
      const UserSignIns& user = now ? *now : *old;
      groups.add(user.user_name.empty() ? user_name(user.user_id) : user.user_name,
                 field_changes(counts(old), counts(now)), {.uid = user.user_id});
    };
    PersistentMap<UserSignIns>::diff(before_.sign_ins, after_.sign_ins, compare);
    groups.finish(items_);
  }

  void compare_steps() {
    Groups groups(Kind::step);
    PersistentMap<model::Step>::diff(before_.steps, after_.steps, [&](std::uint64_t, const auto& old, const auto& now) {
      const model::Job* job = old && now && old->time_limit != now->time_limit ? after_.job(now->job) : nullptr;
      if (!job) return;
      groups.add(step_name(*job, now->slot),
                 {{"time_limit", minutes_text(old->time_limit), minutes_text(now->time_limit)}}, job_owner(*job));
    });
    groups.finish(items_);
  }

  void compare_jobs() {
    Groups groups(Kind::job);
    PersistentMap<model::Job>::diff(before_.jobs, after_.jobs, [&](std::uint64_t, const auto& known, const auto& job) {
      if (!job) return;
      // A task that got its own record was a part of its array's.
      const model::Job* old = known ? known.get() : job->array ? before_.job(job->array->array_job) : nullptr;
      auto changes = old ? job_changes(*old, *job, after_.format, after_.settings.multifactor) : std::vector<Change>();
      mark_existence(changes, old != nullptr, true);
      if (!changes.empty())
        groups.add(model::record_name(*job), std::move(changes), job_owner(*job), job->pending_count());
    });
    groups.finish(items_);
  }

  const ClusterState &before_, &after_;
  const Origin& origin_;
  std::vector<Item> items_;
};

}  // namespace

std::vector<Item> state_changes(const ClusterState& before, const ClusterState& after, const Origin& origin) {
  return Comparison(before, after, origin).run();
}

}  // namespace flurm::state::audit

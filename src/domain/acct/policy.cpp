// acct/policy.cpp — see policy.hpp: what runs, and whether one more may.
#include "acct/policy.hpp"

#include <algorithm>
#include <ranges>

#include "acct/claim.hpp"
#include "acct/limit_reason.hpp"
#include "acct/running.hpp"
#include "acct/taken.hpp"

namespace flurm::acct {

/// Of one scope: what ran already, and what has begun since. Either may be null.
struct Used {
  const RunningJobs* running = nullptr;
  const InUse* begun = nullptr;
  TimeS now;

  std::uint32_t jobs() const { return (running ? running->count() : 0) + (begun ? begun->jobs : 0); }
  std::uint64_t held(std::uint32_t id) const {
    const std::uint64_t sum = (running ? running->held(id) : 0) + (begun ? amount(begun->tres, id) : 0);
    if (id != tres_node || !running || !begun) return sum;
    const auto is_in_both = [&](std::uint32_t node) { return running->has_node(node); };
    return sum - static_cast<std::uint64_t>(std::ranges::count_if(std::views::keys(begun->nodes), is_in_both));
  }
  std::uint64_t to_run_s(std::uint32_t id) const {
    return (running ? running->still_to_run_s(id, now) : 0) + (begun ? amount(begun->tres_run_s, id) : 0);
  }
  bool has_node(std::uint32_t node) const { return (running && running->has_node(node)) || (begun && begun->nodes.contains(node)); }
};

namespace {

constexpr std::uint32_t kNone = kInfinite32;

/// Its time limit, as limits of used time count it.
std::uint32_t counted_minutes(const Books& books, const Claimant& job, std::uint32_t minutes) {
  const Qos* qos = books.qos.find(job.qos);
  if (!qos || !(qos->flags & qos_flag::usage_factor_safe) || qos->usage_factor < 0) return minutes;
  if (minutes == kInfinite32 && qos->usage_factor >= 1) return minutes;
  return static_cast<std::uint32_t>(minutes * qos->usage_factor);
}

TresCounts times(const TresCounts& tres, std::uint64_t factor) {
  TresCounts out = tres;
  for (auto& [id, count] : out) count *= factor;
  return out;
}

std::uint32_t minutes_of(double seconds) { return static_cast<std::uint32_t>(seconds / 60); }

/// What running jobs may still use of a resource, in minutes. A minute that has begun is one: else a job more would
/// start a second after those that have taken all there is.
std::uint64_t still_to_run(const Used& used, std::uint32_t id, bool free_of_charge) {
  return free_of_charge ? 0 : (used.to_run_s(id) + 59) / 60;
}

/// Nodes that the job would have and that none of the others has yet.
std::uint64_t new_nodes(const Claimant& job, const Used& used) {
  const std::uint64_t all = amount(job.tres, tres_node);
  const auto shared = std::ranges::count_if(job.nodes, [&](std::uint32_t node) { return used.has_node(node); });
  return all - std::min(all, static_cast<std::uint64_t>(shared));
}

/// A group's limits on what its jobs have at one time. Returns the id of the resource at fault, or 0.
std::uint32_t over_limit(const TresCounts& limits, const Claimant& job, const Used& used, TresKind kind, Taken* sets,
                         const Taken& taken, double factor) {
  for (const auto& [id, limit] : limits) {
    if (taken.has(kind, id)) continue;
    if (sets) sets->take(kind, id);
    const std::uint64_t wanted = id == tres_node ? new_nodes(job, used) : amount(job.tres, id);
    const std::uint64_t most = factored(limit, factor);
    const std::uint64_t held = used.held(id);
    if ((wanted > most || (wanted != 0 && wanted + held > most)) && taken.breaches.stop(kind, id, most, held, wanted))
      return id;
  }
  return 0;
}

/// Limits on one job alone; `divisor` 0: none. `least`: it needs as much at least.
std::uint32_t beyond(const TresCounts& limits, const TresCounts& wanted, std::uint64_t divisor, TresKind kind,
                     Taken* sets, const Taken& taken, double factor = -1, bool least = false) {
  for (const auto& [id, limit] : limits) {
    if (taken.has(kind, id)) continue;
    if (sets) sets->take(kind, id);
    if (!sets && amount(wanted, id) == 0) continue;
    const std::uint64_t has = amount(wanted, id) / std::max<std::uint64_t>(divisor, 1);
    const std::uint64_t edge = factored(limit, factor);
    if ((least ? has < edge : has > edge) && taken.breaches.stop(kind, id, edge, 0, has)) return id;
  }
  return 0;
}

/// GrpTRESMins: what has been used, and with `safe` what the running ones and this one may still use.
std::uint32_t used_up(const TresCounts& limits, const TresCounts& minutes, const Usage* usage, const Used& used,
                      bool safe, bool free_of_charge, Taken* sets, const Taken& taken) {
  for (const auto& [id, limit] : limits) {
    if (taken.has(TresKind::grp_mins, id)) continue;
    if (sets) sets->take(TresKind::grp_mins, id);
    const std::uint64_t wanted = amount(minutes, id);
    std::uint64_t gone = 0;
    if (usage && !free_of_charge)
      if (const auto at = usage->tres.find(id); at != usage->tres.end())
        gone = static_cast<std::uint64_t>(at->second / 60);
    const std::uint64_t running = safe ? still_to_run(used, id, free_of_charge) : 0;
    const bool over = wanted != 0 && (gone >= limit || (safe && (wanted > limit || wanted + running > limit - gone)));
    if (over && taken.breaches.stop(TresKind::grp_mins, id, limit, gone + running, wanted)) return id;
  }
  return 0;
}

/// GrpTRESRunMins and MaxTRESRunMins: what the running ones and this one may still use.
std::uint32_t running_over(const TresCounts& limits, const TresCounts& minutes, const Used& used, bool free_of_charge,
                           Taken* sets, const Taken& taken, TresKind kind = TresKind::grp_run_mins) {
  for (const auto& [id, limit] : limits) {
    if (taken.has(kind, id)) continue;
    if (sets) sets->take(kind, id);
    const std::uint64_t wanted = amount(minutes, id);
    const std::uint64_t running = still_to_run(used, id, free_of_charge);
    const bool over = wanted > limit || (wanted != 0 && wanted + running > limit);
    if (over && taken.breaches.stop(kind, id, limit, running, wanted)) return id;
  }
  return 0;
}

bool has_all_jobs(const Taken& taken, std::uint32_t reason, std::uint32_t limit, std::uint32_t jobs) {
  return jobs >= limit && taken.breaches.stop(reason, limit, jobs, 1);
}

bool is_too_long(const Taken& taken, std::uint32_t reason, std::uint32_t limit, std::uint32_t minutes) {
  return minutes > limit && taken.breaches.stop(reason, limit, 0, minutes);
}

/// GrpWall, in minutes.
bool has_no_time(const Taken& taken, std::uint32_t reason, std::uint32_t limit, std::uint64_t gone, std::uint64_t wanted,
                 bool safe) {
  return (gone >= limit || (safe && gone + wanted > limit)) && taken.breaches.stop(reason, limit, gone, wanted);
}

/// The limits that an operator has overridden count as set already.
Taken overridden_limits(const Claimant& job) {
  using enum TresKind;
  Taken taken;
  if (job.overridden & model::limit_override::time)
    for (const Plain limit : {Plain::max_wall, Plain::grp_wall}) taken.take(limit, 0);
  for (const auto& [which, id] : kOverriddenTres)
    if (job.overridden & which)
      for (const TresKind kind : {grp, grp_mins, max_mins, max_job, max_node, min_job, max_account, max_user})
        taken.take(kind, id);
  return taken;
}

}  // namespace

double usage_factor(const Books& books, const Claimant& job) {
  const Qos* qos = books.qos.find(job.qos);
  return qos && qos->usage_factor >= 0 ? qos->usage_factor : 1;
}

std::uint64_t counted_s(const Claimant& job, std::int64_t remaining_s, double usage_factor) {
  double seconds = static_cast<double>(remaining_s);
  if (remaining_s < 0) seconds = job.time_limit == kInfinite32 ? 4294967295.0 * 60 : job.time_limit * 60.0;
  return static_cast<std::uint64_t>(seconds * usage_factor);
}

QosOrder qos_order(const Books& books, const Claimant& job) {
  const Qos* own = books.qos.find_live(job.qos);
  const Qos* partition = books.qos.find_live(job.partition_qos);
  if (!own) return {partition, nullptr};
  if (!partition || partition == own) return {own, nullptr};
  return own->flags & qos_flag::over_part_qos ? QosOrder{own, partition} : QosOrder{partition, own};
}

double limit_factor(const QosOrder& order) {
  for (const Qos* qos : {order.first, order.second})
    if (qos && qos->limit_factor != Qos::kNoFactor) return qos->limit_factor;
  return -1;
}

std::uint64_t factored(std::uint64_t limit, double factor) {
  if (factor <= 0 || limit == kInfinite64) return limit;
  const double product = static_cast<double>(limit) * factor;
  return product >= 9.2e18 ? kInfinite64 : static_cast<std::uint64_t>(product);
}

std::string_view tres_type(const Books& books, std::uint32_t id) {
  const Tres* tres = books.tres.find(id);
  return tres ? std::string_view(tres->type) : std::string_view();
}

std::vector<std::uint64_t> scopes_of(const Books& books, const Claimant& job) {
  std::vector<std::uint64_t> keys;
  const Assoc* own = books.assocs().find(job.assoc);
  for (const Assoc* at = own; at; at = books.assocs().find(at->parent_id))
    keys.push_back(scope_key(Scope::assoc, at->id));
  const QosOrder order = qos_order(books, job);
  const Assoc* account = own ? books.account_assoc(own->cluster, own->account) : nullptr;
  for (const Qos* qos : {order.first, order.second}) {
    if (!qos) continue;
    keys.push_back(scope_key(Scope::qos, qos->id));
    keys.push_back(scope_key(Scope::qos_user, qos->id, job.user));
    if (account) keys.push_back(scope_key(Scope::qos_account, qos->id, account->id));
  }
  return keys;
}

Policy::Policy(std::shared_ptr<const Books> books, UsageById assoc_usage, UsageById qos_usage, bool safe)
    : books_(std::move(books)), assoc_usage_(std::move(assoc_usage)), qos_usage_(std::move(qos_usage)), safe_(safe) {}

const InUse* Policy::in_use(std::uint64_t scope) const {
  const auto at = in_use_.find(scope);
  return at == in_use_.end() ? nullptr : &at->second;
}

Used Policy::used_by(std::uint64_t scope) const { return {running_ ? running_->under(scope) : nullptr, in_use(scope), now_}; }

void Policy::begin(const Claimant& job, std::int64_t remaining_s) {
  ++version_;
  const std::uint64_t seconds = counted_s(job, remaining_s, usage_factor(*books_, job));
  for (std::uint64_t key : scopes_of(*books_, job)) {
    InUse& used = in_use_[key];
    ++used.jobs;
    for (std::uint32_t node : job.nodes) ++used.nodes[node];
    for (const auto& [id, count] : job.tres) {
      if (id == tres_energy) continue;
      used.tres_run_s[id] += count * seconds;
      if (id != tres_node || job.nodes.empty()) used.tres[id] += count;
    }
    if (!used.nodes.empty()) used.tres[tres_node] = used.nodes.size();
  }
}

std::uint32_t Policy::before_qos(const Qos& qos, const Claimant& job, std::uint32_t time_limit, Taken& taken) const {
  const auto jobs = [&](Scope scope, std::uint32_t part = 0) {
    return used_by(scope_key(scope, qos.id, part)).jobs();
  };
  taken.breaches.qos = &qos;
  if (taken.take(Plain::grp_jobs, qos.grp_jobs) && has_all_jobs(taken, reason_qos_grp_jobs, qos.grp_jobs, jobs(Scope::qos)))
    return reason_qos_grp_jobs;
  if (taken.take(Plain::grp_wall, qos.grp_wall)) {
    const Usage* usage = qos_usage_.find(qos.id);
    const std::uint32_t gone = usage ? minutes_of(usage->wall) : 0;
    const std::uint32_t own =
        counted_minutes(*books_, job, time_limit == kNoVal32 ? std::min(qos.grp_wall, qos.max_wall_pj) : time_limit);
    if (has_no_time(taken, reason_qos_grp_wall, qos.grp_wall, gone, own, safe_)) return reason_qos_grp_wall;
  }
  if (taken.take(Plain::max_jobs_account, qos.max_jobs_pa)) {
    const Assoc* own = books_->assocs().find(job.assoc);
    const Assoc* account = own ? books_->account_assoc(own->cluster, own->account) : nullptr;
    if (account && has_all_jobs(taken, reason_qos_max_jobs_account, qos.max_jobs_pa, jobs(Scope::qos_account, account->id)))
      return reason_qos_max_jobs_account;
  }
  if (taken.take(Plain::max_jobs_user, qos.max_jobs_pu) &&
      has_all_jobs(taken, reason_qos_max_jobs_user, qos.max_jobs_pu, jobs(Scope::qos_user, job.user)))
    return reason_qos_max_jobs_user;
  if (taken.take(Plain::max_wall, qos.max_wall_pj) && time_limit != kNoVal32 &&
      is_too_long(taken, reason_qos_max_wall, qos.max_wall_pj, counted_minutes(*books_, job, time_limit)))
    return reason_qos_max_wall;
  return reason_none;
}

std::uint32_t Policy::before(const Claimant& job, std::vector<Breach>* all) const {
  Taken taken = overridden_limits(job);
  taken.breaches = {.all = all, .books = books_.get(), .job = &job};
  const QosOrder order = qos_order(*books_, job);
  for (const Qos* qos : {order.first, order.second})
    if (qos)
      if (const std::uint32_t reason = before_qos(*qos, job, job.time_limit, taken)) return reason;
  bool own = true;
  for (const Assoc* assoc = books_->assocs().find(job.assoc); assoc;
       assoc = books_->assocs().find(assoc->parent_id), own = false) {
    const AssocLimits& limits = assoc->limits;
    const auto jobs = [&] { return used_by(scope_key(Scope::assoc, assoc->id)).jobs(); };
    taken.breaches.assoc = assoc;
    if (!taken.has(Plain::grp_jobs) && limits.grp_jobs != kNone &&
        has_all_jobs(taken, reason_assoc_grp_jobs, limits.grp_jobs, jobs()))
      return reason_assoc_grp_jobs;
    if (!taken.has(Plain::grp_wall) && limits.grp_wall != kNone) {
      const Usage* usage = assoc_usage_.find(assoc->id);
      const std::uint32_t gone = usage ? minutes_of(usage->wall) : 0;
      const std::uint32_t wanted = counted_minutes(
          *books_, job, job.time_limit == kNoVal32 ? std::min(limits.grp_wall, limits.max_wall_pj) : job.time_limit);
      if (has_no_time(taken, reason_assoc_grp_wall, limits.grp_wall, gone, wanted, safe_))
        return reason_assoc_grp_wall;
    }
    if (!own) continue;  // the rest has come down from there
    if (!taken.has(Plain::max_jobs_account) && !taken.has(Plain::max_jobs_user) && limits.max_jobs != kNone &&
        has_all_jobs(taken, reason_assoc_max_jobs, limits.max_jobs, jobs()))
      return reason_assoc_max_jobs;
    if (!taken.has(Plain::max_wall) && limits.max_wall_pj != kNone && job.time_limit != kNoVal32 &&
        is_too_long(taken, reason_assoc_max_wall, limits.max_wall_pj, counted_minutes(*books_, job, job.time_limit)))
      return reason_assoc_max_wall;
  }
  return reason_none;
}

std::uint64_t Policy::nodes_at_most(const Claimant& job) const {
  const QosOrder order = qos_order(*books_, job);
  const auto limit = [](const TresCounts& limits) {
    const auto at = limits.find(tres_node);
    return at == limits.end() ? kInfinite64 : at->second;
  };
  // Of the two QOS the first one that limits something counts, and then no association does.
  const auto of_qos = [&](const TresCounts Qos::*member) {
    const std::uint64_t first = order.first ? limit(order.first->*member) : kInfinite64;
    return first == kInfinite64 && order.second ? limit(order.second->*member) : first;
  };
  const std::uint64_t group = of_qos(&Qos::grp_tres);
  const std::uint64_t own = std::min({of_qos(&Qos::max_tres_pa), of_qos(&Qos::max_tres_pj), of_qos(&Qos::max_tres_pu)});
  std::uint64_t least = std::min(group, own);
  const double factor = limit_factor(order);
  const Assoc* first = books_->assocs().find(job.assoc);
  if (first && own == kInfinite64) least = std::min(least, factored(limit(first->limits.max_tres_pj), factor));
  for (const Assoc* at = first; at && group == kInfinite64; at = books_->assocs().find(at->parent_id))
    if (const std::uint64_t nodes = factored(limit(at->limits.grp_tres), factor); nodes != kInfinite64)
      return std::min(least, nodes);
  return least;
}

std::vector<NodeLimit> Policy::node_limits(const Claimant& job) const {
  std::vector<NodeLimit> found;
  Taken taken = overridden_limits(job);
  const auto add = [&](const TresCounts& limits, TresKind kind, std::uint64_t scope, double factor = -1) {
    if (!limits.contains(tres_node) || taken.has(kind, tres_node)) return false;
    const Used used = used_by(scope);
    const std::uint64_t most = factored(amount(limits, tres_node), factor);
    NodeLimit limit{.counted = {}, .room = most - std::min(most, used.held(tres_node))};
    if (used.running) std::ranges::copy(std::views::keys(used.running->nodes()), std::back_inserter(limit.counted));
    if (used.begun) std::ranges::copy(std::views::keys(used.begun->nodes), std::back_inserter(limit.counted));
    std::ranges::sort(limit.counted);
    limit.counted.erase(std::ranges::unique(limit.counted).begin(), limit.counted.end());
    if (!limit.counted.empty()) found.push_back(std::move(limit));
    return true;
  };
  const auto add_of_qos = [&](const TresCounts& limits, TresKind kind, std::uint64_t scope) {
    if (add(limits, kind, scope)) taken.take(kind, tres_node);
  };
  const QosOrder order = qos_order(*books_, job);
  const Assoc* own = books_->assocs().find(job.assoc);
  const Assoc* account = own ? books_->account_assoc(own->cluster, own->account) : nullptr;
  for (const Qos* qos : {order.first, order.second}) {
    if (!qos) continue;
    add_of_qos(qos->grp_tres, TresKind::grp, scope_key(Scope::qos, qos->id));
    if (account) add_of_qos(qos->max_tres_pa, TresKind::max_account, scope_key(Scope::qos_account, qos->id, account->id));
    add_of_qos(qos->max_tres_pu, TresKind::max_user, scope_key(Scope::qos_user, qos->id, job.user));
  }
  for (const Assoc* at = own; at; at = books_->assocs().find(at->parent_id))
    add(at->limits.grp_tres, TresKind::grp, scope_key(Scope::assoc, at->id), limit_factor(order));
  return found;
}

std::uint32_t Policy::least_priority_that_reserves(const Claimant& job) const {
  const QosOrder order = qos_order(*books_, job);
  for (const Qos* qos : {order.first, order.second})
    if (qos && qos->min_prio_thresh != kNone) return qos->min_prio_thresh;
  const Assoc* own = books_->assocs().find(job.assoc);
  return own && own->limits.min_prio_thresh != kNone ? own->limits.min_prio_thresh : 0;
}

std::uint32_t Policy::after_qos(const Qos& qos, const Claimant& job, const TresCounts& minutes, Taken& taken) const {
  const auto reason = [&](TresLimit limit, std::uint32_t id) {
    return limit_reason(limit, id, tres_type(*books_, id));
  };
  const bool free_of_charge = usage_factor(*books_, job) == 0;
  const Used used = used_by(scope_key(Scope::qos, qos.id));
  const std::uint64_t nodes = amount(job.tres, tres_node);
  taken.breaches.qos = &qos;
  if (const auto id =
          used_up(qos.grp_tres_mins, minutes, qos_usage_.find(qos.id), used, safe_, free_of_charge, &taken, taken))
    return reason(TresLimit::qos_grp_mins, id);
  if (const auto id = over_limit(qos.grp_tres, job, used, TresKind::grp, &taken, taken, -1))
    return reason(TresLimit::qos_grp, id);
  if (const auto id = running_over(qos.grp_tres_run_mins, minutes, used, free_of_charge, &taken, taken))
    return reason(TresLimit::qos_grp_run_mins, id);
  if (const auto id = beyond(qos.max_tres_mins_pj, minutes, 0, TresKind::max_mins, &taken, taken))
    return reason(TresLimit::qos_max_mins_job, id);
  if (const auto id = beyond(qos.max_tres_pj, job.tres, 0, TresKind::max_job, &taken, taken))
    return reason(TresLimit::qos_max_job, id);
  if (const auto id = beyond(qos.max_tres_pn, job.tres, nodes, TresKind::max_node, &taken, taken);
      id && !job.may_spread)
    return reason(TresLimit::qos_max_node, id);
  if (const auto id = beyond(qos.min_tres_pj, job.tres, 0, TresKind::min_job, &taken, taken, -1, true))
    return reason(TresLimit::qos_min_job, id);
  const Assoc* own = books_->assocs().find(job.assoc);
  const Assoc* account = own ? books_->account_assoc(own->cluster, own->account) : nullptr;
  if (account) {
    const Used of_account = used_by(scope_key(Scope::qos_account, qos.id, account->id));
    if (const auto id = over_limit(qos.max_tres_pa, job, of_account, TresKind::max_account, &taken, taken, -1))
      return reason(TresLimit::qos_max_account, id);
    if (const auto id = running_over(qos.max_tres_run_mins_pa, minutes, of_account, free_of_charge, &taken, taken,
                                     TresKind::account_run_mins))
      return reason(TresLimit::qos_account_run_mins, id);
  }
  const Used of_user = used_by(scope_key(Scope::qos_user, qos.id, job.user));
  if (const auto id = over_limit(qos.max_tres_pu, job, of_user, TresKind::max_user, &taken, taken, -1))
    return reason(TresLimit::qos_max_user, id);
  if (const auto id = running_over(qos.max_tres_run_mins_pu, minutes, of_user, free_of_charge, &taken, taken,
                                   TresKind::user_run_mins))
    return reason(TresLimit::qos_user_run_mins, id);
  return reason_none;
}

std::uint32_t Policy::after(const Claimant& job, std::vector<Breach>* all) const {
  Taken taken = overridden_limits(job);
  taken.breaches = {.all = all, .books = books_.get(), .job = &job};
  const QosOrder order = qos_order(*books_, job);
  const TresCounts minutes =
      times(job.tres, counted_minutes(*books_, job, job.time_limit == kNoVal32 ? kInfinite32 : job.time_limit));
  for (const Qos* qos : {order.first, order.second})
    if (qos)
      if (const std::uint32_t reason = after_qos(*qos, job, minutes, taken)) return reason;
  const double factor = limit_factor(order);
  const bool free_of_charge = usage_factor(*books_, job) == 0;
  const auto reason = [&](TresLimit limit, std::uint32_t id) {
    return limit_reason(limit, id, tres_type(*books_, id));
  };
  bool own = true;
  for (const Assoc* assoc = books_->assocs().find(job.assoc); assoc;
       assoc = books_->assocs().find(assoc->parent_id), own = false) {
    const AssocLimits& limits = assoc->limits;
    const Used used = used_by(scope_key(Scope::assoc, assoc->id));
    taken.breaches.assoc = assoc;
    if (const auto id = used_up(limits.grp_tres_mins, minutes, assoc_usage_.find(assoc->id), used, safe_,
                                free_of_charge, nullptr, taken))
      return reason(TresLimit::assoc_grp_mins, id);
    if (const auto id = over_limit(limits.grp_tres, job, used, TresKind::grp, nullptr, taken, factor))
      return reason(TresLimit::assoc_grp, id);
    if (const auto id = running_over(limits.grp_tres_run_mins, minutes, used, free_of_charge, nullptr, taken))
      return reason(TresLimit::assoc_grp_run_mins, id);
    if (!own) continue;  // the rest has come down from there
    if (const auto id = beyond(limits.max_tres_mins_pj, minutes, 0, TresKind::max_mins, nullptr, taken))
      return reason(TresLimit::assoc_max_mins_job, id);
    if (const auto id = beyond(limits.max_tres_pj, job.tres, 0, TresKind::max_job, nullptr, taken, factor))
      return reason(TresLimit::assoc_max_job, id);
    if (const auto id =
            beyond(limits.max_tres_pn, job.tres, amount(job.tres, tres_node), TresKind::max_node, nullptr, taken);
        id && !job.may_spread)
      return reason(TresLimit::assoc_max_node, id);
  }
  return reason_none;
}

bool Policy::exhausted(const Claimant& job, std::int64_t ran_s) const {
  if (safe_) return false;
  Taken taken;
  TresCounts minutes = times(job.tres, static_cast<std::uint64_t>(std::max<std::int64_t>(ran_s, 0) / 60));
  minutes.erase(tres_energy);
  for (auto& [id, count] : minutes) ++count;  // to have all of a limit is too much
  const auto wall_gone = [](const Usage* usage, std::uint32_t limit) {
    return usage && minutes_of(usage->wall) >= limit;
  };
  const QosOrder order = qos_order(*books_, job);
  for (const Qos* qos : {order.first, order.second}) {
    if (!qos) continue;
    const Usage* usage = qos_usage_.find(qos->id);
    if (used_up(qos->grp_tres_mins, minutes, usage, {}, false, false, &taken, taken)) return true;
    if (taken.take(Plain::grp_wall, qos->grp_wall) && wall_gone(usage, qos->grp_wall)) return true;
    if (beyond(qos->max_tres_mins_pj, minutes, 0, TresKind::max_mins, &taken, taken)) return true;
  }
  for (const Assoc* assoc = books_->assocs().find(job.assoc); assoc && assoc->parent_id != 0;
       assoc = books_->assocs().find(assoc->parent_id)) {
    const AssocLimits& limits = assoc->limits;
    const Usage* usage = assoc_usage_.find(assoc->id);
    if (used_up(limits.grp_tres_mins, minutes, usage, {}, false, false, nullptr, taken)) return true;
    if (!taken.has(Plain::grp_wall) && limits.grp_wall != kNone && wall_gone(usage, limits.grp_wall)) return true;
    if (beyond(limits.max_tres_mins_pj, minutes, 0, TresKind::max_mins, nullptr, taken)) return true;
  }
  return false;
}

}  // namespace flurm::acct

// http_api/limits.cpp — see limits.hpp.
#include "http_api/limits.hpp"

#include <set>

#include "acct/claim.hpp"
#include "acct/taken.hpp"
#include "handlers/accounting/accounts.hpp"
#include "state/jobs/licenses.hpp"
#include "translate/reservation.hpp"

namespace flurm::api {
namespace {

using acct::Scope;
using acct::scope_key;

/// Collects rows. A limit on a single job has no use, and neither has one whose use PrivateData hides.
class LimitRows {
 public:
  LimitRows(const State& state, const Viewer& viewer)
      : state_(state),
        books_(*state.books),
        sees_all_(viewer.may(Action::view_usage)),
        policy_(state.books, {}, {}, false) {}

  Json take() { return std::exchange(rows_, Json::list()); }

  void add_association(const acct::Assoc& assoc) {
    const bool is_users = !assoc.user.empty();
    const acct::AssocLimits limits = books_.effective(assoc).limits;
    const Counted counted = is_users || sees_all_ ? Counted(scope_key(Scope::assoc, assoc.id)) : std::nullopt;
    owner_ = (is_users ? "user " + assoc.user + " in account " : "account ") + assoc.account +
             (assoc.partition.empty() ? "" : ", partition " + assoc.partition);
    add_group(assoc.limits, counted, state_.assoc_usage.find(assoc.id));
    if (!is_users) return;  // the user's association inherits the others
    add_running("Max", "", counted, limits.max_jobs, limits.max_submit_jobs, {}, {});
    add_per_job(limits);
  }

  /// With a user and the associations of that user's accounts, their use is included.
  void add_qos(const acct::Qos& qos, std::optional<std::uint32_t> uid = {},
               const std::set<std::uint32_t>& accounts = {}) {
    owner_ = "QOS " + qos.name;
    add_group(qos, sees_all_ ? Counted(scope_key(Scope::qos, qos.id)) : std::nullopt, state_.qos_usage.find(qos.id));
    add_running("Max", "PerUser", uid ? Counted(scope_key(Scope::qos_user, qos.id, *uid)) : std::nullopt,
                qos.max_jobs_pu, qos.max_submit_jobs_pu, qos.max_tres_pu, qos.max_tres_run_mins_pu);
    add_per_job(qos);
    add_tres("MinTRES", qos.min_tres_pj);
    const auto add_per_account = [&](Counted counted) {
      add_running("Max", "PerAccount", counted, qos.max_jobs_pa, qos.max_submit_jobs_pa, qos.max_tres_pa,
                  qos.max_tres_run_mins_pa);
    };
    if (accounts.empty() || !sees_all_) return add_per_account(std::nullopt);
    for (const std::uint32_t account : accounts) {
      owner_ = fmt::format("QOS {}, account {}", qos.name, books_.assocs().find(account)->account);
      add_per_account(scope_key(Scope::qos_account, qos.id, account));
    }
  }

 private:
  using Counted = std::optional<std::uint64_t>;  ///< the scope_key() of the jobs that count
  using Used = std::optional<std::uint64_t>;

  void add(const std::string& name, std::string_view resource, std::uint64_t limit, Used used) {
    rows_.add(Json::object()
                  .set("owner", owner_)
                  .set("name", name)
                  .set("resource", resource)
                  .set("limit", limit)
                  .set("used", used));
  }
  void add_number(const std::string& name, std::string_view unit, std::uint32_t limit, Used used = {}) {
    if (limit < kNoVal32) add(name, unit, limit, used);
  }
  void add_tres(const std::string& name, const acct::TresCounts& limits, const acct::TresCounts* used = nullptr,
                std::uint64_t divisor = 1) {
    for (const auto& [id, limit] : limits)
      if (const acct::Tres* tres = books_.tres.find(id); tres && limit < kNoVal64)
        add(name, ctld::tres_name(*tres), limit, used ? Used(acct::amount(*used, id) / divisor) : std::nullopt);
  }

  /// The first call counts all running jobs.
  acct::InUse in_use(std::uint64_t scope) {
    if (!std::exchange(has_counted_, true))
      acct::begin_active(policy_, books_, state_.active, state_.settings, io::now(),
                         [&](std::string_view name) { return state_.partition(name); });
    return policy_.in_use(scope) ? *policy_.in_use(scope) : acct::InUse();
  }

  void add_running(const std::string& prefix, const std::string& suffix, Counted counted, std::uint32_t jobs,
                   std::uint32_t submitted, const acct::TresCounts& tres, const acct::TresCounts& run_minutes) {
    const bool has_limit = jobs < kNoVal32 || !tres.empty() || !run_minutes.empty();
    acct::InUse use = counted && has_limit ? in_use(*counted) : acct::InUse();
    use.tres[acct::tres_node] = use.nodes.size();  // a shared node counts once
    const std::uint32_t* queued = counted ? state_.submitted.find(*counted) : nullptr;
    add_number(prefix + "Jobs" + suffix, "jobs", jobs, counted ? Used(use.jobs) : std::nullopt);
    add_number(prefix + "SubmitJobs" + suffix, "jobs", submitted, counted ? Used(queued ? *queued : 0) : std::nullopt);
    add_tres(prefix + "TRES" + suffix, tres, counted ? &use.tres : nullptr);
    add_tres(prefix + "TRESRunMins" + suffix, run_minutes, counted ? &use.tres_run_s : nullptr, 60);
  }

  template <class Limits>
  void add_group(const Limits& limits, Counted counted, const acct::Usage* recorded) {
    add_running("Grp", "", counted, limits.grp_jobs, limits.grp_submit_jobs, limits.grp_tres, limits.grp_tres_run_mins);
    const acct::Usage usage = recorded ? *recorded : acct::Usage();
    const acct::TresCounts seconds(usage.tres.begin(), usage.tres.end());
    add_tres("GrpTRESMins", limits.grp_tres_mins, counted ? &seconds : nullptr, 60);
    add_number("GrpWall", "minutes", limits.grp_wall, counted ? Used(usage.wall / 60) : std::nullopt);
  }

  template <class Limits>
  void add_per_job(const Limits& limits) {
    add_number("MaxWall", "minutes", limits.max_wall_pj);
    add_tres("MaxTRES", limits.max_tres_pj);
    add_tres("MaxTRESPerNode", limits.max_tres_pn);
    add_tres("MaxTRESMins", limits.max_tres_mins_pj);
  }

  const State& state_;
  const acct::Books& books_;
  bool sees_all_;
  acct::Policy policy_;
  bool has_counted_ = false;
  std::string owner_;
  Json rows_ = Json::list();
};

}  // namespace

Json qos_list(const State& state, const Viewer& viewer) {
  LimitRows rows(state, viewer);
  Json list = Json::list();
  for (const auto& [id, qos] : state.books->qos.rows()) {
    if (qos->deleted) continue;
    rows.add_qos(*qos);
    list.add(Json::object()
                 .set("name", qos->name)
                 .set("priority", qos->priority)
                 .set("usage_factor", qos->usage_factor)
                 .set("limits", rows.take()));
  }
  return list;
}

Json license_list(const State& state) {
  model::Licenses used = state::licenses_in_use(state);
  Json list = Json::list();
  for (const auto& [name, total] : model::licenses_of(state.licenses()))
    list.add(Json::object()
                 .set("name", name)
                 .set("total", total)
                 .set("used", used[name])
                 .set("reserved", ctld::reserved_licenses(state, name, io::now())));
  return list;
}

Result<Report> user_limits(auth::Users& users, const Asked& asked) {
  const std::string name = asked.parameter("user").empty() ? asked.viewer.name : asked.parameter("user");
  if (!asked.viewer.may(Action::inspect_job, {.user = name}))
    return fail(Errc::access_denied, "only operators can view the limits of another user");
  const auto user = users.by_name_or_number(name);
  if (!user) return fail(Errc::einval, "unknown user '{}'", name);
  const acct::Books& books = *asked.state->books;
  LimitRows rows(*asked.state, asked.viewer);
  std::set<std::uint32_t> listed;
  std::map<std::uint32_t, std::set<std::uint32_t>> accounts_by_qos;
  for (const acct::Assoc* own : books.assocs().of_user(user->name)) {
    if (own->deleted || !books.assocs().find(own->parent_id)) continue;
    for (const acct::Assoc* each = own; each && listed.insert(each->id).second;
         each = books.assocs().find(each->parent_id))
      rows.add_association(*each);
    for (const std::uint32_t id : books.effective_qos(*own)) accounts_by_qos[id].insert(own->parent_id);
    for (const auto& partition : asked.state->partitions)
      accounts_by_qos[acct::partition_qos(books, partition.get())].insert(own->parent_id);
  }
  for (const auto& [id, accounts] : accounts_by_qos)
    if (const acct::Qos* qos = books.qos.find_live(id)) rows.add_qos(*qos, user->uid, accounts);
  const bool is_enforced = (asked.config->accounting_storage_enforce & enforce_flag::limits) != 0;
  return Report{Json::object().set("user", user->name).set("enforced", is_enforced).set("limits", rows.take()), ""};
}

}  // namespace flurm::api

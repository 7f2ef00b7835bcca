// http_api/account_tree.cpp — see account_tree.hpp.
#include "http_api/account_tree.hpp"

#include <ranges>
#include <set>

#include "acct/fair_share.hpp"
#include "handlers/accounting/accounts.hpp"
#include "model/tres.hpp"

namespace flurm::api {
namespace {

struct AccountJobs {
  std::uint64_t running = 0, pending = 0, cpus = 0, gpus = 0;

  void add(const AccountJobs& other) {
    running += other.running;
    pending += other.pending;
    cpus += other.cpus;
    gpus += other.gpus;
  }
};
using JobsByAccount = std::map<std::string_view, AccountJobs>;

/// Without subaccounts.
JobsByAccount visible_jobs_by_account(const State& state, const Viewer& viewer) {
  JobsByAccount all;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    const bool runs = job->state.running() && job->allocation;
    if ((!runs && !job->state.pending()) || job->runs_elsewhere() || !viewer.sees(*job)) return true;
    AccountJobs& sum = all[job->request->account.str()];
    if (runs) {
      const model::Amounts held = model::held_amounts(*job);
      sum.add({.running = 1, .cpus = held.cpus, .gpus = model::gres_count(held.gres, "gpu")});
    } else {
      sum.pending += job->pending_count();
    }
    return true;
  });
  return all;
}

/// A sum over only some of the account's jobs would look like the whole, so it is left out.
Json account_row(const Viewer& viewer, std::string_view name, const AccountJobs& jobs) {
  const bool sees_all = viewer.may(Action::view_job, {.account = name});
  const auto shown = [&](std::uint64_t value) { return sees_all ? std::optional(value) : std::nullopt; };
  return Json::object()
      .set("name", name)
      .set("running", shown(jobs.running))
      .set("pending", shown(jobs.pending))
      .set("cpus", shown(jobs.cpus))
      .set("gpus", shown(jobs.gpus));
}

bool sees_account(const Viewer& viewer, const std::string& name, bool is_member) {
  const policy::Target account{.uid = is_member ? viewer.uid : kNoVal32, .account = name};
  return viewer.may(Action::view_usage, account) && (is_member || viewer.may(Action::view_accounts, account));
}

}  // namespace

Report account_list(const State& state, const Viewer& viewer, bool with_unlisted) {
  const acct::Books& books = *state.books;
  std::vector<const acct::Assoc*> accounts;
  std::set<std::string_view> own;
  for (const acct::Assoc* each : ctld::by_name(books)) {
    if (each->deleted) continue;
    if (each->user.empty()) accounts.push_back(each);
    if (viewer.is_known() && each->user == viewer.name) own.insert(each->account);
  }
  JobsByAccount jobs = visible_jobs_by_account(state, viewer);
  JobsByAccount unlisted = jobs;
  for (const acct::Assoc* each : accounts | std::views::reverse)
    if (const acct::Assoc* parent = books.assocs().find(each->parent_id))
      jobs[parent->account].add(jobs[each->account]);

  const auto shares = acct::fair_shares(books, state.assoc_usage, state.settings.priority);
  std::map<std::uint32_t, std::uint32_t> depth_below;  // by association; hidden accounts add no level
  Report out{Json::list(), ""};
  for (const acct::Assoc* each : accounts) {
    const std::uint32_t depth = depth_below[each->parent_id];
    const bool is_shown = sees_account(viewer, each->account, own.contains(each->account));
    depth_below[each->id] = depth + (is_shown ? 1 : 0);
    if (!is_shown) continue;
    unlisted.erase(each->account);
    const acct::Usage* usage = state.assoc_usage.find(each->id);
    const auto share =
        each->parent_id == 0 ? acct::FairShare{.shares_norm = 1, .usage_norm = 1} : *shares.find(each->id);
    Json row = account_row(viewer, each->account, jobs[each->account]).set("depth", depth);
    // A member sees the account's name and jobs, but its usage only if sshare shows that too.
    if (viewer.may(Action::view_shares, policy::target_of(*each)))
      row.set("billed_hours", usage ? usage->raw / 3600 : 0.0)
          .set("usage", share.usage_norm)
          .set("shares", share.shares_norm);
    out.json.add(row);
  }
  if (with_unlisted)
    for (const auto& [name, sum] : unlisted) out.json.add(account_row(viewer, name, sum).set("depth", 0));
  return out;
}

}  // namespace flurm::api

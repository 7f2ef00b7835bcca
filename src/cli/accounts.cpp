// cli/accounts.cpp — see accounts.hpp. flurmdbd reads the file; this compares its result with the controllers' queue.
#include "cli/accounts.hpp"

#include <fmt/ranges.h>
#include <unistd.h>
#include <iostream>
#include <nlohmann/json.hpp>

#include "acct/fields.hpp"
#include "base/plural.hpp"
#include "base/slurm_releases.hpp"
#include "base/utf8.hpp"
#include "cli/accounting_client.hpp"
#include "cli/affected_jobs.hpp"
#include "cli/budget_plan.hpp"
#include "cli/confirmation.hpp"
#include "cli/simulate/configuration.hpp"
#include "cli/simulate/input.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "wire/account_changes.hpp"
#include "workload/budget_lines.hpp"

namespace flurm::cli {
namespace {

struct PlannedAccounts {
  wire::AccountsFile file;
  wire::AccountsPlan plan;  // with the changes of `budgets` after those of flurmdbd
  simulator::JobImpact jobs;
  BudgetPlan budgets;

  bool changes_accounts() const { return plan.changes.size() > budgets.changes.size(); }
};

Result<wire::AccountsPlan> send_accounts(const AccountsOptions& options, const wire::AccountsFile& file) {
  FLURM_TRY(const std::string body,
            ask_flurmdbd(options.local_dir, wire::kAccountsFile, codec::pack(file, wire::kOldestVersion)));
  FLURM_TRY(wire::AccountsPlan plan, codec::unpack<wire::AccountsPlan>(body, wire::kOldestVersion));
  if (plan.error.empty()) return plan;
  std::vector<std::string> lines;
  for (const std::string_view line : split(plan.error, '\n')) lines.push_back(printable(line));
  return fail(plan.is_in_doubt ? Errc::timed_out : Errc::einval, "{}{}",
              plan.error.starts_with("line ") ? options.file + ", " : "", fmt::join(lines, "\n"));
}

Result<LiveCluster> cluster_for_plan(const AccountsOptions& options) {
  Result<LiveCluster> live = fetch_live_cluster(options.local_dir);
  if (!live) return fail(live.error().code, "cannot check the queued jobs and the budgets: {}", live.error().text);
  return live;
}

Result<acct::Books> books_after(const PlannedAccounts& planned, const state::ClusterState& state) {
  if (!planned.changes_accounts()) return *state.books;
  return codec::unpack<acct::Books>(planned.plan.books, wire::AccountsPlan::kBooksFormat);
}

Result<simulator::JobImpact> impact_of_plan(const PlannedAccounts& planned, const state::ClusterState& state) {
  if (!planned.changes_accounts()) return {};
  FLURM_TRY(acct::Books books, books_after(planned, state));
  return simulator::accounts_impact(state, std::move(books));
}

std::unexpected<Error> error_in_file(const AccountsOptions& options, const Error& error) {
  return fail(error.code, "{}{}", error.text.starts_with("line ") ? options.file + ", " : "", printable(error.text));
}

Result<void> add_budgets(const AccountsOptions& options, const state::ClusterState& state, PlannedAccounts& planned) {
  FLURM_TRY(const acct::Books books, books_after(planned, state));
  Result<BudgetPlan> budgets = plan_budgets(planned.file.text, state, books, options.prunes);
  if (!budgets) return error_in_file(options, budgets.error());
  planned.budgets = std::move(*budgets);
  std::ranges::copy(planned.budgets.changes, std::back_inserter(planned.plan.changes));
  std::ranges::copy(planned.budgets.prunable, std::back_inserter(planned.plan.prunable));
  return {};
}

/// A file without any line on budgets leaves them alone, because `sacctmgr dump` never has such lines.
Result<PlannedAccounts> plan_accounts(const AccountsOptions& options) {
  PlannedAccounts planned{.file = {.prunes = options.prunes, .removals_max = options.removals_max}};
  FLURM_TRY(planned.file.text, read_input(options.file, wire::AccountsFile::kBytesMax));
  const Result<workload::ListedBudgets> budgets = workload::read_budget_lines(planned.file.text);
  if (!budgets) return error_in_file(options, budgets.error());
  FLURM_TRY(planned.plan, send_accounts(options, planned.file));
  if (!planned.changes_accounts() && budgets->empty()) return planned;
  FLURM_TRY(const LiveCluster live, cluster_for_plan(options));
  FLURM_TRY(planned.jobs, impact_of_plan(planned, live.state));
  if (!budgets->empty()) FLURM_TRY_VOID(add_budgets(options, live.state, planned));
  return planned;
}

std::string account_change_text(const wire::AccountChange& change) {
  const auto shown = [](const std::string& value) {
    return value.empty() ? "(not set)" : value.contains(' ') ? "'" + value + "'" : value;
  };
  std::vector<std::string> parts;
  for (const auto& [name, before, after] : change.fields) {
    if (change.action == "add") parts.push_back(fmt::format("{}={}", name, shown(after)));
    if (change.action == "change") parts.push_back(fmt::format("{} {} -> {}", name, shown(before), shown(after)));
  }
  return fmt::format("{} {} {}{}{}", change.action, change.kind, change.name, parts.empty() ? "" : ": ",
                     fmt::join(parts, change.action == "add" ? " " : "; "));
}

std::string accounts_text(const PlannedAccounts& planned) {
  constexpr std::size_t kPrunableMax = 50;
  const auto& [file, plan, jobs, budgets] = planned;
  std::vector<Section> sections{
      {.title = fmt::format("Changes ({})", plan.changes.size())},
      {.title = fmt::format("Not in the file; --prune would remove ({})", plan.prunable.size())}};
  for (const wire::AccountChange& each : plan.changes) sections[0].remarks.push_back(account_change_text(each));
  if (plan.changes.empty()) sections[0].remarks.emplace_back("none");
  for (const wire::AccountChange& each : std::span(plan.prunable).first(std::min(plan.prunable.size(), kPrunableMax)))
    sections[1].remarks.push_back(each.kind + " " + each.name);
  if (plan.prunable.size() > kPrunableMax)
    sections[1].remarks.push_back(fmt::format("{} more; --json lists all.", plan.prunable.size() - kPrunableMax));
  std::ranges::move(impact_sections(jobs), std::back_inserter(sections));
  return as_text(sections);
}

std::string accounts_json(const PlannedAccounts& planned, bool is_applied) {
  using nlohmann::json;
  json out = impact_json(planned.jobs);
  out["applied"] = is_applied;
  out["changes"] = out["prunable"] = json::array();
  for (const auto& [action, kind, name, fields] : planned.plan.changes) {
    json values = json::array();
    for (const auto& [key, before, after] : fields)
      values.push_back({{"key", key}, {"before", before}, {"after", after}});
    out["changes"].push_back({{"action", action}, {"kind", kind}, {"name", name}, {"fields", std::move(values)}});
  }
  for (const wire::AccountChange& each : planned.plan.prunable)
    out["prunable"].push_back({{"kind", each.kind}, {"name", each.name}});
  return out.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

Result<void> check_running_jobs(const AccountsOptions& options, const simulator::JobImpact& jobs) {
  if (jobs.running.empty() || options.ends_jobs) return {};
  return fail(Errc::einval, "the new limits would end {}, such as job {}. To accept that, add --end-jobs",
              count_text(jobs.running.size(), "running job"), jobs.running.front().id);
}

Result<void> confirm_accounts(const AccountsOptions& options, const PlannedAccounts& planned) {
  if (options.file == "-") return fail(Errc::einval, "there is no terminal to ask for confirmation; add --yes");
  if (options.json && isatty(STDIN_FILENO) != 0) std::cerr << accounts_text(planned);
  FLURM_TRY_VOID(confirm(fmt::format("Apply {}?", count_text(planned.plan.changes.size(), "change"))));
  // Jobs may have been submitted or started while the question was open.
  if (!planned.changes_accounts()) return {};
  FLURM_TRY(const LiveCluster live, cluster_for_plan(options));
  FLURM_TRY(const simulator::JobImpact jobs, impact_of_plan(planned, live.state));
  return check_running_jobs(options, jobs);
}

Result<void> commit_accounts(const AccountsOptions& options, PlannedAccounts& planned) {
  FLURM_TRY_VOID(check_running_jobs(options, planned.jobs));
  if (!options.yes) FLURM_TRY_VOID(confirm_accounts(options, planned));
  planned.file.digest = planned.plan.digest;
  if (planned.changes_accounts()) FLURM_TRY_VOID(send_accounts(options, planned.file));
  return {};
}

}  // namespace

Result<bool> accounts_plan(const AccountsOptions& options) {
  FLURM_TRY(const PlannedAccounts planned, plan_accounts(options));
  FLURM_TRY_VOID(print_output(options.json ? accounts_json(planned, false) : accounts_text(planned)));
  return !planned.jobs.running.empty() || !planned.jobs.blocked.empty();
}

Result<void> accounts_apply(const AccountsOptions& options) {
  FLURM_TRY(PlannedAccounts planned, plan_accounts(options));
  const std::size_t count = planned.plan.changes.size();
  if (!options.json) FLURM_TRY_VOID(print_output(accounts_text(planned)));
  const Result<void> done = count == 0 ? Result<void>() : commit_accounts(options, planned);
  if (!done && done.error().code == Errc::timed_out)
    return fail(Errc::timed_out, "{}\nEither all changes {}were applied or none; 'flurm accounts plan' shows which.",
                done.error().text, planned.budgets.changes.empty() ? "" : "other than those of budgets and grants ");
  const Result<void> granted = done ? apply_budgets(options.local_dir, planned.budgets) : done;
  if (options.json) FLURM_TRY_VOID(print_output(accounts_json(planned, granted && count != 0)));
  if (!done) return fail(done.error().code, "{}\nNothing was changed.", done.error().text);
  if (!granted)
    return fail(
        granted.error().code, "{} {}Run the command again.", granted.error().text,
        planned.changes_accounts() ? "All other changes were applied, so new accounts have no budget yet. " : "");
  return options.json || count == 0 ? done : print_output(fmt::format("\nApplied {}.\n", count_text(count, "change")));
}

}  // namespace flurm::cli

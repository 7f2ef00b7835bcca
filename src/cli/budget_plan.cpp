// cli/budget_plan.cpp — see budget_plan.hpp.
#include "cli/budget_plan.hpp"

#include "budget/terms_text.hpp"
#include "cli/control.hpp"
#include "state/accounting/budget_support.hpp"
#include "workload/budget_lines.hpp"

namespace flurm::cli {
namespace {

using budget::Grant;
using budget::Terms;
using PlanValues = std::vector<std::pair<std::string, std::string>>;

/// By the keys of the file. A value that is not set is empty.
PlanValues plan_values(const Grant& grant) {
  return {{"Amount", budget::exact_amount_text(grant.amount)},
          {"Every", grant.every == budget::Every::once ? "" : std::string(budget::every_name(grant.every))},
          {"From", budget::date_text(grant.from)},
          {"Until", grant.until ? budget::date_text(grant.until) : ""}};
}
PlanValues plan_values(const Terms& terms) {
  return {{"WhenEmpty", budget::when_empty_text(terms)}, {"WarnAt", fmt::format("{}%", terms.warn_percent)}};
}

std::string plan_name(const Terms& terms, const Grant* grant = nullptr) {
  return terms.account + (grant ? "/" + grant->name : "") + (terms.tres == "billing" ? "" : " (" + terms.tres + ")");
}

class BudgetPlanner {
 public:
  BudgetPlanner(const state::ClusterState& state, const acct::Books& books, bool prunes)
      : state_(state), books_(books), prunes_(prunes), before_(state.budgets ? *state.budgets : budget::Ledger()) {
    plan_.revision = before_.revision();
  }

  /// Grants without a beginning are sent so, because the controller's clock decides when "now" is.
  Result<void> put(Terms listed) {
    const budget::Budget* known = before_.find(listed.key());
    const Terms* present = known && !known->is_removed() ? &known->terms() : nullptr;
    const std::size_t changes_before = plan_.changes.size();
    if (present) keep_or_revoke(listed, *present);
    Terms wanted = listed;
    budget::fill_beginnings(wanted, present, state_.now);
    FLURM_TRY_VOID(budget::check_names(wanted, books_, state_.settings.cluster_name));
    compare("budget", plan_name(wanted), present, wanted);
    for (const Grant& grant : wanted.grants)
      compare("grant", plan_name(wanted, &grant), present ? present->grant(grant.name) : nullptr, grant);
    if (plan_.changes.size() == changes_before) return {};
    FLURM_TRY_VOID(budget::Ledger(before_).change({.revision = plan_.revision, .put = {wanted}}, state_.now));
    send(&BudgetPlan::Batch::put, listed);
    return {};
  }

  BudgetPlan finish(const workload::ListedBudgets& listed) && {
    for (const auto& [key, each] : before_.budgets()) {
      if (each->is_removed() || listed.contains(key)) continue;
      note_unlisted("budget", plan_name(each->terms()));
      if (prunes_) send(&BudgetPlan::Batch::removed, {.account = key.first, .tres = key.second});
    }
    return std::move(plan_);
  }

 private:
  void note_unlisted(const std::string& kind, const std::string& name) {
    (prunes_ ? plan_.changes : plan_.prunable).push_back({"remove", kind, name});
  }

  void keep_or_revoke(Terms& listed, const Terms& present) {
    for (const Grant& grant : present.grants) {
      if (listed.grant(grant.name)) continue;
      note_unlisted("grant", plan_name(present, &grant));
      if (!prunes_) listed.grants.push_back(grant);
    }
  }

  template <class Object>
  void compare(const std::string& kind, const std::string& name, const Object* before, const Object& after) {
    wire::AccountChange change{before ? "change" : "add", kind, name};
    const PlanValues now = plan_values(after), old = before ? plan_values(*before) : PlanValues(now.size());
    for (std::size_t i = 0; i < now.size(); ++i)
      if (old[i].second != now[i].second) change.fields.push_back({now[i].first, old[i].second, now[i].second});
    if (!change.fields.empty()) plan_.changes.push_back(std::move(change));
  }

  void send(std::string BudgetPlan::Batch::* part, const Terms& terms) {
    constexpr std::size_t kBatchBytesMax = 500'000;  // A request has 1 MiB, and JSON can double the size.
    const std::string lines = workload::budget_lines(terms);
    auto& batches = plan_.batches;
    if (batches.empty() || batches.back().put.size() + batches.back().removed.size() + lines.size() > kBatchBytesMax)
      batches.emplace_back();
    batches.back().*part += lines;
  }

  const state::ClusterState& state_;
  const acct::Books& books_;
  bool prunes_;
  const budget::Ledger before_;
  BudgetPlan plan_;
};

}  // namespace

Result<BudgetPlan> plan_budgets(std::string_view text, const state::ClusterState& state, const acct::Books& books,
                                bool prunes) {
  FLURM_TRY_VOID(state::check_budget_support(state));
  const auto spell = [&](const budget::Key& key) {
    return budget::known_spelling(key, books, state.settings.cluster_name);
  };
  FLURM_TRY(const workload::ListedBudgets listed, workload::read_budget_lines(text, spell));
  BudgetPlanner planner(state, books, prunes);
  for (const auto& [key, each] : listed)
    if (const Result<void> put = planner.put(each.terms); !put)
      return fail(Errc::einval, "line {}: {}", each.line, put.error().text);
  return std::move(planner).finish(listed);
}

Result<void> apply_budgets(const std::string& local_dir, const BudgetPlan& plan) {
  const Result<Site> site = find_site(local_dir);
  for (std::size_t i = 0; i < plan.batches.size(); ++i) {
    const auto& [put, removed] = plan.batches[i];
    const Fields fields{{"revision", std::to_string(plan.revision + i)}, {"put", put}, {"remove", removed}};
    const Result<std::string> sent = site ? order(*site, "/api/budgets/apply", fields) : fail(site.error());
    if (sent) continue;
    const bool is_in_doubt = sent.error().code == Errc::timed_out || sent.error().text.contains("may have");
    return fail(sent.error().code, "{}\n{}", sent.error().text,
                is_in_doubt ? "The budgets and grants may or may not have been changed."
                : i == 0    ? "No budget or grant was changed."
                            : "Only some of the budgets and grants were changed.");
  }
  return {};
}

}  // namespace flurm::cli

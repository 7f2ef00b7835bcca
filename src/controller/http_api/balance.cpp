// http_api/balance.cpp — see balance.hpp.
#include "http_api/balance.hpp"

#include <algorithm>

#include "base/text_table.hpp"
#include "base/time_zone.hpp"
#include "http_api/budget_access.hpp"
#include "http_api/quotas.hpp"
#include "workload/budget_lines.hpp"

namespace flurm::api {
namespace {

using budget::Budget;
using budget::hours_text;

/// The allowance of the present period; null outside the grant's dates.
const budget::Allowance* present_allowance(const Budget& budget, const budget::Grant& grant) {
  const auto found = std::ranges::find_if(
      budget.allowances(), [&](const budget::Allowance& each) { return each.is_open && each.grant == grant.name; });
  return found == budget.allowances().end() ? nullptr : &*found;
}

std::string_view grant_status(const budget::Grant& grant, TimeS now) {
  return grant.from > now ? "future" : budget::period_from(grant, now) ? "active" : "expired";
}

std::string budget_outlook(const Budget& budget, TimeS now) {
  if (!budget.is_in_force(now)) return "begins " + budget::date_text(budget.since());
  if (budget.funds().remaining() == 0) return "empty";
  if (const TimeS end = budget.runs_out_at()) return "about " + kUtcZone.text(end, "%F");
  if (budget.renews_at()) return "not before renewal";
  return budget.ends_at() ? "expires " + budget::date_text(budget.ends_at()) : "not in sight";
}

Json grants_json(const Budget& budget, TimeS now) {
  Json list = Json::list();
  for (const budget::Grant& grant : budget.terms().grants) {
    const budget::Allowance* present = present_allowance(budget, grant);
    list.add(Json::object()
                 .set("name", grant.name)
                 .set("amount_seconds", grant.amount)
                 .set("every", budget::every_name(grant.every))
                 .set("from", grant.from)
                 .set("until", grant.until)
                 .set("status", grant_status(grant, now))
                 .set("charged_seconds", present ? std::optional(present->charged) : std::nullopt)
                 .set("text", budget::grant_text(grant, budget.terms().tres)));
  }
  return list;
}

/// Collects the budgets that have not been removed, as they are now.
class BudgetRows {
 public:
  BudgetRows(const State& state, const std::vector<const Budget*>& budgets, TimeS now) : now_(now) {
    for (const Budget* each : budgets)
      if (!each->is_removed()) add(each->at(now), state.budgets->funds_of(*each, now));
  }

  bool empty() const { return json_.empty(); }
  const Json& json() const { return json_; }
  std::string balances_text() const { return "Budgets, in hours\n" + text_table(balances_, 2); }
  std::string rules_text() const { return "Budgets\n" + text_table(rules_, 4); }
  std::string grants_text() const { return grants_.size() == 1 ? "" : "\nGrants\n" + text_table(grants_, 4); }

 private:
  void add(const Budget& budget, const budget::Funds& funds) {
    const budget::Terms& terms = budget.terms();
    const TimeS renewal = budget.renews_at();
    const std::string outlook = budget_outlook(budget, now_), when_empty = budget::when_empty_text(terms);
    json_.add(Json::object()
                  .set("account", terms.account)
                  .set("tres", terms.tres)
                  .set("in_force", budget.is_in_force(now_))
                  .set("granted_seconds", funds.granted)
                  .set("charged_seconds", funds.charged)
                  .set("set_aside_seconds", funds.set_aside)
                  .set("available_seconds", funds.available())
                  .set("renews_at", renewal)
                  .set("runs_out_at", budget.runs_out_at())
                  .set("ends_at", budget.ends_at())
                  .set("outlook", outlook)
                  .set("near_end", budget.is_near_end())
                  .set("when_empty", when_empty)
                  .set("warn_percent", terms.warn_percent)
                  .set("grants", grants_json(budget, now_)));
    balances_.push_back({terms.account, terms.tres, hours_text(funds.granted), hours_text(funds.charged),
                         hours_text(funds.set_aside), hours_text(funds.available()),
                         renewal ? budget::date_text(renewal) : "-", outlook, when_empty});
    rules_.push_back({terms.account, terms.tres, when_empty, fmt::format("{}%", terms.warn_percent)});
    for (const budget::Grant& grant : terms.grants)
      grants_.push_back(
          {terms.account, grant.name, std::string(grant_status(grant, now_)), budget::grant_text(grant, terms.tres)});
  }

  TimeS now_;
  Json json_ = Json::list();
  TextRows balances_{
      {"ACCOUNT", "TRES", "GRANTED", "CHARGED", "SET ASIDE", "AVAILABLE", "RENEWAL", "RUNS OUT", "WHEN EMPTY"}};
  TextRows rules_{{"ACCOUNT", "TRES", "WHEN EMPTY", "WARN AT"}};
  TextRows grants_{{"ACCOUNT", "NAME", "STATUS", "GRANT"}};
};

/// Each visible budget at or above the accounts, once.
std::vector<const Budget*> budgets_above(const BudgetAccess& access, const std::set<std::string>& accounts) {
  std::set<std::string> holders;
  for (const std::string& account : accounts)
    for (std::string& each : access.lineage(account)) holders.insert(std::move(each));
  std::vector<const Budget*> budgets;
  for (const std::string& account : holders)
    if (access.sees(account)) std::ranges::copy(access.budgets_of(account), std::back_inserter(budgets));
  return budgets;
}

}  // namespace

Result<Report> balance_report(const Asked& asked, TimeS now) {
  const State& state = *asked.state;
  const BudgetAccess access(state, asked.viewer);
  std::optional<std::set<std::string>> accounts;  // none: all
  std::string subject = "any account";
  if (const std::string name = asked.parameter("account"); !name.empty()) {
    FLURM_TRY(const std::string account, access.named_account(name));
    accounts = std::set{account};
    subject = "account " + printable(account);
  } else if (asked.viewer.is_known() && !asked.viewer.is_operator()) {
    accounts = access.own_accounts();
    subject = "your accounts";
  }
  const BudgetRows rows(state, accounts ? budgets_above(access, *accounts) : access.visible_budgets(), now);
  const Report quotas = quota_report(
      state, [&](const std::string& account) { return accounts ? accounts->contains(account) : access.sees(account); });
  const std::string remark =
      rows.empty() ? fmt::format("No budget covers {}.", subject)
      : state.budgets->lacks_charges()
          ? "After a restore, nothing is available until accounting has reported the runs since the backup."
          : "";
  std::string text = rows.empty() ? "" : rows.balances_text() + rows.grants_text();
  for (const std::string& part : {remark.empty() ? "" : remark + "\n", quotas.text})
    text += text.empty() || part.empty() ? part : "\n" + part;
  return Report{Json::object().set("budgets", rows.json()).set("quotas", quotas.json).set("remark", remark), text};
}

http::Response budget_list(const Asked& asked, TimeS now) {
  const BudgetAccess access(*asked.state, asked.viewer);
  const std::string name = asked.parameter("account");
  const Result<std::string> account = name.empty() ? name : access.named_account(name);
  if (!account) return refusal(account.error());
  const std::vector<const Budget*> budgets = name.empty() ? access.visible_budgets() : access.budgets_of(*account);
  if (asked.parameter("format") == "file") {
    std::string lines;
    for (const Budget* each : budgets)
      if (!each->is_removed()) lines += workload::budget_lines(each->terms());
    return {200, "text/plain; charset=utf-8", std::move(lines)};
  }
  const BudgetRows rows(*asked.state, budgets, now);
  const std::uint64_t revision = asked.state->budgets ? asked.state->budgets->revision() : 0;
  return asked.answer(Report{Json::object().set("revision", revision).set("budgets", rows.json()),
                             rows.empty() ? "There is no budget.\n" : rows.rules_text() + rows.grants_text()});
}

}  // namespace flurm::api

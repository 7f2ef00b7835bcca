// http_api/statements.cpp — see statements.hpp.
#include "http_api/statements.hpp"

#include <algorithm>

#include "base/csv.hpp"
#include "base/text_table.hpp"
#include "budget/terms_text.hpp"
#include "http_api/budget_access.hpp"

namespace flurm::api {
namespace {

using budget::Amount;
using budget::Budget;
using budget::Costs;
using budget::hours_text;

struct Statement {
  struct Balances {
    Amount opening = 0, granted = 0, expired = 0, closing = 0;
  };

  std::string account;
  budget::Key budget;
  std::optional<Balances> balances;  // none if the budget is that of an account above
  Costs costs;
  /// The last has no names if PrivateData hides some users: it is their sum.
  std::vector<std::pair<budget::Spender, Costs>> lines;
};

class StatementMaker {
 public:
  StatementMaker(const Asked& asked, std::uint32_t month, TimeS now)
      : ledger_(asked.state->budgets.get()),
        viewer_(asked.viewer),
        access_(*asked.state, asked.viewer),
        month_(month),
        now_(now) {}

  Result<std::vector<Statement>> of_all() && {
    for (const Budget* each : access_.visible_budgets()) FLURM_TRY_VOID(add(each->terms().account, *each));
    return std::move(all_);
  }

  /// For each TRES, from the nearest budget that existed in the month, and from those that saw more of its runs.
  Result<std::vector<Statement>> of_account(const std::string& name) && {
    FLURM_TRY(const std::string account, access_.named_account(name));
    const std::vector<std::string> holders = access_.lineage(account);
    for (const std::string& holder : holders)
      for (const Budget* each : access_.budgets_of(holder)) FLURM_TRY_VOID(add(account, *each));
    std::vector<Statement> kept;
    std::map<std::string, Amount> most_by_tres;
    for (Statement& each : all_) {
      const Amount cost = each.costs.charged + each.costs.refunded + each.costs.waived;
      const auto [most, is_nearest] = most_by_tres.try_emplace(each.budget.second, cost);
      if (!is_nearest && cost <= most->second) continue;
      most->second = cost;
      kept.push_back(std::move(each));
    }
    all_ = std::move(kept);
    FLURM_TRY_VOID(add_former_holders(account, holders));
    return std::move(all_);
  }

 private:
  /// The account may have been moved since its runs were charged.
  Result<void> add_former_holders(const std::string& account, const std::vector<std::string>& holders) {
    if (!ledger_) return {};
    for (const auto& [key, each] : ledger_->budgets()) {
      const budget::Month* booked = each->bookings().find(month_);
      if (!booked || std::ranges::count(holders, key.first) != 0) continue;
      const auto line = booked->by_spender.lower_bound(budget::Spender(account, ""));
      if (line != booked->by_spender.end() && line->first.first == account) FLURM_TRY_VOID(add(account, *each));
    }
    return {};
  }

  Result<void> add(const std::string& account, const Budget& stored) {
    const Budget present = stored.at(now_);
    const budget::Bookings& bookings = present.bookings();
    if (month_ < bookings.first_kept())
      return fail(Errc::einval, "the statements of account {} before {} are no longer kept", printable(account),
                  budget::month_text(bookings.first_kept()));
    const budget::Month* booked = bookings.find(month_);
    const Amount opening = bookings.opening_balance(month_);
    if (!booked && opening == 0 && !present.is_in_force(std::min(now_, budget::begin_of_month(month_ + 1) - 1)))
      return {};
    const budget::Month month = booked ? *booked : budget::Month();
    Statement& made = all_.emplace_back(Statement{account, present.terms().key()});
    if (account == made.budget.first) made.balances = {opening, month.granted, month.expired, opening + month.change()};
    add_lines(made, month);
    return {};
  }

  void add_lines(Statement& made, const budget::Month& month) const {
    Costs hidden;
    for (const auto& [spender, costs] : month.by_spender) {
      if (!made.balances && std::ranges::count(access_.lineage(spender.first), made.account) == 0) continue;
      made.costs += costs;
      if (const policy::Target target{.user = spender.second, .account = spender.first};
          viewer_.may(Action::view_usage, target) && viewer_.may(Action::view_users, target))
        made.lines.emplace_back(spender, costs);
      else
        hidden += costs;
    }
    if (hidden != Costs()) made.lines.emplace_back(budget::Spender(), hidden);
  }

  const budget::Ledger* ledger_;  // null: there never were budgets
  const Viewer& viewer_;
  BudgetAccess access_;
  std::uint32_t month_;
  TimeS now_;
  std::vector<Statement> all_;
};

Json& set_costs(Json& object, const Costs& costs) {
  return object.set("runs", costs.runs)
      .set("charged_seconds", costs.charged)
      .set("refunded_seconds", costs.refunded)
      .set("waived_seconds", costs.waived);
}

Json statement_json(const Statement& statement) {
  Json out = Json::object()
                 .set("account", statement.account)
                 .set("budget_account", statement.budget.first)
                 .set("tres", statement.budget.second);
  if (const auto& balances = statement.balances)
    out.set("opening_seconds", balances->opening)
        .set("granted_seconds", balances->granted)
        .set("expired_seconds", balances->expired)
        .set("closing_seconds", balances->closing);
  Json lines = Json::list();
  for (const auto& [spender, costs] : statement.lines)
    lines.add(set_costs(Json::object().set("account", spender.first).set("user", spender.second), costs));
  return set_costs(out, statement.costs).set("lines", lines);
}

std::string statement_text(const Statement& statement, const std::string& period) {
  const auto& [account, key, balances, sum, lines] = statement;
  std::string text = printable(fmt::format("Statement of account {} for {}, in {} hours", account, period, key.second));
  text += balances ? "\n" : printable(fmt::format(" of the budget of account {}", key.first)) + "\n";
  TextRows sums;
  if (balances)
    sums = {{"Opening balance", hours_text(balances->opening)},
            {"Granted", hours_text(balances->granted)},
            {"Expired", hours_text(balances->expired)}};
  sums.push_back({"Charged", hours_text(sum.charged)});
  if (balances) sums.push_back({"Closing balance", hours_text(balances->closing)});
  sums.push_back({"Refunded, not charged", hours_text(sum.refunded)});
  sums.push_back({"Waived, not charged", hours_text(sum.waived)});
  text += text_table(sums, 1);
  TextRows rows{{"ACCOUNT", "USER", "RUNS", "CHARGED", "REFUNDED", "WAIVED"}};
  for (const auto& [spender, costs] : lines)
    rows.push_back({spender.first, spender == budget::Spender() ? "(other users)" : spender.second,
                    std::to_string(costs.runs), hours_text(costs.charged), hours_text(costs.refunded),
                    hours_text(costs.waived)});
  return lines.empty() ? text : text + "\n" + text_table(rows, 2);
}

/// Each amount is in one row, so that a spreadsheet can sum by item.
std::string statement_csv(const Statement& statement, const std::string& month) {
  const auto field = [](const std::string& text) { return csv_field(printable(text)); };
  const std::string subject = fmt::format("{},{},{},{}", month, field(statement.account), field(statement.budget.first),
                                          field(statement.budget.second));
  std::string out;
  const auto row = [&](std::string_view item, Amount amount, const budget::Spender& spender = {}) {
    out += fmt::format("{},{},{},{},{:.4f}\n", subject, item, field(spender.first), field(spender.second),
                       static_cast<double>(amount) / budget::kHour);
  };
  if (const auto& balances = statement.balances) {
    row("opening", balances->opening);
    row("granted", balances->granted);
    row("expired", balances->expired);
  }
  for (const auto& [spender, costs] : statement.lines) {
    row("charged", costs.charged, spender);
    if (costs.refunded != 0) row("refunded", costs.refunded, spender);
    if (costs.waived != 0) row("waived", costs.waived, spender);
  }
  if (statement.balances) row("closing", statement.balances->closing);
  return out;
}

Result<std::uint32_t> statement_month(const Asked& asked, TimeS now) {
  const std::string text = asked.parameter("month");
  if (text.empty()) return budget::month_of(now);
  FLURM_TRY(const std::uint32_t month, budget::parse_month(text));
  if (month > budget::month_of(now)) return fail(Errc::einval, "the month {} has not begun in UTC", text);
  return month;
}

}  // namespace

http::Response statements(const Asked& asked, TimeS now) {
  const Result<std::uint32_t> month = statement_month(asked, now);
  if (!month) return refusal(month.error());
  const std::string account = asked.parameter("account"), format = asked.parameter("format");
  StatementMaker maker(asked, *month, now);
  const auto all = account.empty() ? std::move(maker).of_all() : std::move(maker).of_account(account);
  if (!all) return refusal(all.error());
  const std::string name = budget::month_text(*month);
  const bool is_over = *month < budget::month_of(now);
  if (format == "csv") {
    std::string csv = "month,account,budget_account,tres,item,job_account,user,hours\n";
    for (const Statement& each : *all) csv += statement_csv(each, name);
    return {200, "text/csv; charset=utf-8", std::move(csv)};
  }
  Json list = Json::list();
  std::string text = all->empty() ? fmt::format("No budget applied in {}.\n", name) : "";
  for (const Statement& each : *all) {
    if (format == "text")
      text += (text.empty() ? "" : "\n") + statement_text(each, is_over ? name : name + " so far");
    else
      list.add(statement_json(each));
  }
  return asked.answer(Report{Json::object().set("month", name).set("complete", is_over).set("statements", list), text});
}

}  // namespace flurm::api

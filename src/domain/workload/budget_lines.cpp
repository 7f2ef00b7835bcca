// workload/budget_lines.cpp — see budget_lines.hpp.
#include "workload/budget_lines.hpp"

#include <algorithm>
#include <set>

#include "base/utf8.hpp"
#include "budget/terms_text.hpp"
#include "workload/dump.hpp"

namespace flurm::workload {
namespace {

constexpr std::string_view kBudgetMark = "#FLURM";

/// "gres/gpu:a100", "qos:scavenger" and the time of a date need no quotes.
bool continues_budget_value(std::string_view field, std::string_view rest) {
  const std::string key = folded(trimmed(field.substr(0, field.find('='))));
  const std::string_view next = trimmed(rest.substr(0, rest.find_first_of(":#")));
  return (key == "tres" || key == "whenempty" || key == "from" || key == "until") && !next.empty() &&
         !next.contains('=');
}

/// A comment that would be a grant or a budget but for its mark. Ignoring it would leave an account without its limit.
bool has_mistyped_mark(std::string_view line) {
  if (!line.starts_with('#') || trimmed(line.substr(1)).starts_with('#')) return false;
  const std::string text = folded(line);
  const std::string_view head = trimmed(std::string_view(text).substr(0, text.find_first_of("'\":")), "- \t");
  return ((head.contains("grant") || head.contains("flurm")) && text.contains(":amount=")) ||
         text.contains(":whenempty=") || text.contains(":warnat=");
}

class BudgetLineReader {
 public:
  explicit BudgetLineReader(const SpellKey& spell) : spell_(spell) {}

  Result<void> put(std::string_view text, std::size_t number) {
    if (!same_word(text.substr(0, kBudgetMark.size()), kBudgetMark))
      return has_mistyped_mark(text)
                 ? fail(Errc::einval, "begin the line with {} to use it, or with ## to make it a comment", kBudgetMark)
                 : Result<void>();
    FLURM_TRY(DumpLine line, parse_dump_line(text.substr(kBudgetMark.size()), number, continues_budget_value));
    if (line.kind != "grant" && line.kind != "budget")
      return fail(Errc::einval, "expected Grant or Budget after {}, and then - 'ACCOUNT'", kBudgetMark);
    const bool names_tres = line.record.contains("tres");
    FLURM_TRY(budget::Terms* const terms, terms_of(line));
    if (line.kind == "budget" && !names_tres) without_tres_.emplace_back(terms->key(), number);
    return line.kind == "grant" ? put_grant(*terms, line) : put_budget(*terms, line);
  }

  /// A Budget line that was meant for another TRES would make an empty budget of billing, which stops all jobs.
  Result<ListedBudgets> finish() && {
    for (const auto& [key, number] : without_tres_)
      if (listed_.at(key).terms.grants.empty())
        return fail(Errc::einval,
                    "line {}: the file has no grant of billing for account {}; name the budget's TRES, such as "
                    "TRES=gres/gpu or TRES=billing",
                    number, key.first);
    return std::move(listed_);
  }

 private:
  Result<budget::Terms*> terms_of(DumpLine& line) {
    budget::Key key{line.name, line.record.contains("tres") ? take_value(line.record, "tres") : "billing"};
    key = spell_ ? spell_(key) : budget::Key(lower(key.first), lower(key.second));
    const budget::Terms terms{.account = key.first, .tres = key.second};
    for (const std::string& name : {terms.account, terms.tres})
      if (name.empty() || printable(name) != name)
        return fail(Errc::einval, "the account or the TRES is empty, has a control character, or is not UTF-8");
    ListedBudget& listed = listed_.try_emplace(terms.key(), ListedBudget{line.number, terms}).first->second;
    if (listed_.size() > budget::Ledger::kBudgetsMax)
      return fail(Errc::einval, "more than {} budgets", budget::Ledger::kBudgetsMax);
    return &listed.terms;
  }

  static Result<void> put_grant(budget::Terms& terms, const DumpLine& line) {
    budget::Grant grant;
    for (const auto& [key, value] : line.record) FLURM_TRY_VOID(budget::set_grant_key(grant, key, value));
    if (!line.record.contains("name") || !line.record.contains("amount"))
      return fail(Errc::einval, "a grant needs a Name and an Amount, such as Name='base':Amount=5000h");
    if (terms.grant(grant.name))
      return fail(Errc::einval, "grant {} of account {} is listed twice", grant.name, terms.account);
    if (terms.grants.size() == budget::kGrantsMax)
      return fail(Errc::einval, "more than {} grants of {} for account {}", budget::kGrantsMax, terms.tres,
                  terms.account);
    if (grant.from) FLURM_TRY_VOID(budget::check_form({.account = terms.account, .grants = {grant}}));
    terms.grants.push_back(std::move(grant));
    return {};
  }

  Result<void> put_budget(budget::Terms& terms, const DumpLine& line) {
    if (!with_budget_line_.insert(terms.key()).second)
      return fail(Errc::einval, "the {} budget of account {} is listed twice", terms.tres, terms.account);
    for (const auto& [key, value] : line.record) FLURM_TRY_VOID(budget::set_budget_key(terms, key, value));
    return {};
  }

  const SpellKey& spell_;
  ListedBudgets listed_;
  std::set<budget::Key> with_budget_line_;
  std::vector<std::pair<budget::Key, std::size_t>> without_tres_;  // Budget lines, and their numbers
};

}  // namespace

Result<ListedBudgets> read_budget_lines(std::string_view text, const SpellKey& spell) {
  BudgetLineReader reader(spell);
  LineReader lines(text);
  while (const auto line = lines.next())
    if (const auto done = reader.put(trimmed(*line), lines.number()); !done)
      return fail(Errc::einval, "line {}: {}", lines.number(), done.error().text);
  return std::move(reader).finish();
}

std::string budget_lines(const budget::Terms& terms) {
  const std::string subject = fmt::format(
      "'{}'{}", terms.account, terms.tres == "billing" && !terms.grants.empty() ? "" : ":TRES='" + terms.tres + "'");
  std::string text;
  if (terms.grants.empty() || terms.when_empty != budget::WhenEmpty::hold ||
      terms.warn_percent != budget::Terms().warn_percent)
    text = fmt::format("{} Budget - {}:WhenEmpty='{}':WarnAt={}%\n", kBudgetMark, subject,
                       budget::when_empty_text(terms), terms.warn_percent);
  for (const budget::Grant& grant : terms.grants) {
    text += fmt::format("{} Grant - {}:Name='{}':Amount={}", kBudgetMark, subject, grant.name,
                        budget::exact_amount_text(grant.amount));
    if (grant.every != budget::Every::once) text += fmt::format(":Every={}", budget::every_name(grant.every));
    if (grant.from) text += ":From=" + budget::date_text(grant.from);
    if (grant.until) text += ":Until=" + budget::date_text(grant.until);
    text += '\n';
  }
  return text;
}

}  // namespace flurm::workload

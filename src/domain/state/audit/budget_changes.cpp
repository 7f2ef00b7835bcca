// state/audit/budget_changes.cpp — see budget_changes.hpp.
#include "state/audit/budget_changes.hpp"

#include "budget/ledger.hpp"
#include "fmt/core.h"
#include "state/audit/field_values.hpp"
#include "state/audit/groups.hpp"

namespace flurm::state::audit {
namespace {

/// Empty for a budget that does not exist.
FieldValues budget_values(const std::shared_ptr<const budget::Budget>* budget) {
  if (!budget || (*budget)->is_removed()) return {};
  const budget::Terms& terms = (*budget)->terms();
  FieldValues values{{terms.tres + ".when_empty", budget::when_empty_text(terms)},
                     {terms.tres + ".warn_percent", std::to_string(terms.warn_percent)}};
  for (const budget::Grant& grant : terms.grants)
    values[fmt::format("{}.grant.{}", terms.tres, grant.name)] = budget::grant_text(grant, terms.tres);
  return values;
}

}  // namespace

void add_budget_changes(const ClusterState& before, const ClusterState& after, std::vector<Item>& items) {
  if (!after.budgets || after.budgets->revision() == (before.budgets ? before.budgets->revision() : 0)) return;
  Groups groups(Kind::account);
  const auto compare = [&](const budget::Key& key, const auto* old, const auto* now) {
    FieldValues from = budget_values(old), to = budget_values(now);
    for (const auto& [field, value] : from) to.try_emplace(field);
    for (const auto& [field, value] : to) from.try_emplace(field);
    if (auto changes = field_changes(from, to); !changes.empty())
      groups.add(key.first, std::move(changes), {.account = key.first});
  };
  using Budgets = budget::Ledger::Budgets;
  Budgets::diff(before.budgets ? before.budgets->budgets() : Budgets(), after.budgets->budgets(), compare);
  groups.finish(items);
}

}  // namespace flurm::state::audit

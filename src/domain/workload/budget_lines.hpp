// workload/budget_lines.hpp — grants and budgets in a file of `sacctmgr dump`. To Slurm, their lines are comments:
//
//   #FLURM Grant - 'physics':Name='base':Amount=5000h:Every=month
//   #FLURM Budget - 'physics':WhenEmpty=qos:scavenger:WarnAt=20%
#pragma once
#include <functional>
#include <map>

#include "budget/ledger.hpp"

namespace flurm::workload {

struct ListedBudget {
  std::size_t line = 0;  ///< the first
  budget::Terms terms;   ///< A grant without From has no beginning yet: see budget::fill_beginnings().
};
using ListedBudgets = std::map<budget::Key, ListedBudget>;

using SpellKey = std::function<budget::Key(const budget::Key&)>;

/// Ignores all other lines. Without `spell`, accounts and TRES are in lower case. Errors: einval, after "line N: ".
Result<ListedBudgets> read_budget_lines(std::string_view text, const SpellKey& spell = {});

/// What read_budget_lines() reads back as these terms.
std::string budget_lines(const budget::Terms& terms);

}  // namespace flurm::workload

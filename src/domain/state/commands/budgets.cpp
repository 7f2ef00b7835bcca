// state/commands/budgets.cpp — the command ChangeBudgets.
#include "state/accounting/budgets.hpp"

#include "codec/archive.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, ChangeBudgets& command) {
  budget::Change change = ar.fills() || !command.change ? budget::Change() : *command.change;
  ar("change", change);
  if (ar.fills()) command.change = std::make_shared<const budget::Change>(std::move(change));
}

Reply apply_to(ClusterState& state, const ChangeBudgets& command) {
  auto ledger = state.budgets ? std::make_shared<budget::Ledger>(*state.budgets) : std::make_shared<budget::Ledger>();
  if (const Result<void> changed = ledger->change(*command.change, state.now); !changed)
    return {.code = changed.error().code, .text = changed.error().text};
  state.budgets = std::move(ledger);
  state.jobs_changed = state.now;
  // The scheduler reports only reasons that change, so it would not name the jobs that are waiting already.
  if (std::ranges::count(command.change->put, budget::WhenEmpty::move, &budget::Terms::when_empty) != 0)
    PersistentMap(state.pending).for_each([&](std::uint64_t, const auto& job) {
      move_if_budget_is_empty(state, job->id);
      return true;
    });
  return {};
}

}  // namespace flurm::state

// state/commands/idle.cpp — the command CountIdle.
#include "codec/archive.hpp"
#include "state/accounting/idle_history.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, CountIdle& command) {
  IdleSample sample = command.sample ? *command.sample : IdleSample();
  ar("spans", sample.spans);
  if (ar.fills()) command.sample = std::make_shared<const IdleSample>(std::move(sample));
}

Reply apply_to(ClusterState& state, const CountIdle& command) {
  if (!command.sample || command.sample->spans.empty()) return {};
  auto history = std::make_shared<IdleHistory>(state.idle_history ? *state.idle_history : IdleHistory());
  history->add(*command.sample, state.now);
  state.idle_history = std::move(history);
  return {};
}

}  // namespace flurm::state

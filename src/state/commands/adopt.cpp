// state/commands/adopt.cpp — Slurm's records become ours.
#include <algorithm>

#include "codec/archive.hpp"
#include "state/adoption.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, Adoption& adoption) { ar("next_job_id", adoption.next_job_id); }

void fields(codec::Archive& ar, Adopt& command) {
  Adoption records = ar.fills() || !command.records ? Adoption{} : *command.records;
  ar("records", records);
  if (ar.fills()) command.records = std::make_shared<const Adoption>(std::move(records));
}

Reply apply_to(ClusterState& state, const Adopt& command) {
  state.next_job_id = std::max(state.next_job_id, command.records->next_job_id);
  return {};
}

}  // namespace flurm::state

// state/commands/promote.cpp — the command PromoteJobs.
#include "codec/archive.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive&, PromoteJobs&) {}

Reply apply_to(ClusterState&, const PromoteJobs&) { return {.code = Errc::not_supported}; }

}  // namespace flurm::state

// state/commands/idle.cpp — the command CountIdle.
#include "codec/archive.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive&, CountIdle&) {}

Reply apply_to(ClusterState&, const CountIdle&) { return {.code = Errc::not_supported}; }

}  // namespace flurm::state

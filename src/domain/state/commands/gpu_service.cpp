// state/commands/gpu_service.cpp — see state/nodes/gpu_service.hpp.
#include "state/nodes/gpu_service.hpp"

#include "codec/archive.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, UpdateGpus& command) { ar("node", command.node); }
Reply apply_to(ClusterState&, const UpdateGpus&) { return {.code = Errc::not_supported}; }

void fields(codec::Archive& ar, RequestNodeCheck& command) { ar("node", command.node); }
Reply apply_to(ClusterState&, const RequestNodeCheck&) { return {.code = Errc::not_supported}; }

}  // namespace flurm::state

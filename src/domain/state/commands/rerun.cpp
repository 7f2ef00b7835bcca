// state/commands/rerun.cpp — see state/jobs/rerun.hpp.
#include "state/jobs/rerun.hpp"

#include "codec/archive.hpp"
#include "state/commands/handlers.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, RerunJobs& command) { ar("job", command.job); }
Reply apply_to(ClusterState&, const RerunJobs&) { return {.code = Errc::not_supported}; }

}  // namespace flurm::state

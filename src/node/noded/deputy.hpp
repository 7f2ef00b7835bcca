// noded/deputy.hpp — `flurmnd --deputy`: does for one step of ours what a slurmstepd does by itself, while a slurmd has
// the node. It tells srun of tasks, the node above or the controller of the end, carries PMIx's data, and answers those
// requests of slurmd's that hold packed usage.
//
// The step's supervisor starts it, and is its standard input. It holds no port and no file and keeps nothing that the
// supervisor does not, so it may end at any moment; it does when the supervisor hangs up.
#pragma once
#include <cstdint>

#include "base/result.hpp"
#include "noded/service.hpp"

namespace flurm::noded {

/// Of `options` conf_file, node_name and the log file count. version: of the slurmd, tried first with its peers.
/// Errors: as load_node(); closed, timed_out (no supervisor is there).
Result<void> run_deputy(const ServiceOptions& options, std::uint16_t version);

}  // namespace flurm::noded

// sim/coverage.hpp — which commands of the state machine the seeds of a run have applied successfully.
#pragma once
#include <cstddef>
#include <string>

namespace flurm::sim {

/// Call before the first seed. The record is shared with forked processes.
void start_coverage();
/// `command`: its index in state::CommandKinds.
void note_reached(std::size_t command);
std::string coverage_report();

}  // namespace flurm::sim

// ctld/probes.hpp — checks StateSaveLocation periodically, for the health report. Loop thread only.
#pragma once
#include "leader/controller_context.hpp"

namespace flurm::ctld {

/// They run until the process exits, and `context` must live as long.
void start_probes(const ControllerContext& context);

}  // namespace flurm::ctld

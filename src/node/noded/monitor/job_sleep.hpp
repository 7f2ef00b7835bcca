// noded/monitor/job_sleep.hpp — whether a job waits in the kernel, as it does for a file server that is not responding.
#pragma once
#include <cstdint>

#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Whether a thread of the job is in uninterruptible sleep, both now and a moment later.
io::Task<bool> is_in_uninterruptible_sleep(NodeContext& node, std::uint32_t job_id);

}  // namespace flurm::noded

// handlers/submit/burst_buffer.hpp — what a submission asks for of burst buffers.
#pragma once
#include <optional>
#include <string>

#include "handlers/context/controller.hpp"
#include "state/command.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// Leaves in desc.burst_buffer the directives of --bb and of the script, which gets those of --bb. A component of a
/// heterogeneous job gets those in its own section of the script.
/// None: there are none, or no BurstBufferType. Errors, in words for the user: invalid_burst_buffer_request,
/// burst_buffer_permission.
Result<std::optional<model::BurstBuffer>> buffer_of(Controller& c, wire::JobDesc& desc, const std::string& user_name,
                                                    std::uint32_t het_offset);

/// Has slurm_bb_job_process look at a job with a buffer. Errors: invalid_burst_buffer_request, with what it says;
/// eagain.
io::Task<Result<void>> process_buffer(Controller& c, const state::SubmitJob& command);

}  // namespace flurm::ctld

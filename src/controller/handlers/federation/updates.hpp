// handlers/federation/updates.hpp — commits a job update together with what the job's copies need of it.
#pragma once
#include "handlers/audit/request_audit.hpp"
#include "handlers/context/controller.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// `update` is the request from which `command` was made. Errors: as Replica::propose(); eagain.
io::Task<Result<state::Reply>> propose_update(Controller& c, Audit audit, state::UpdateJobs command,
                                              const wire::JobDesc& update);

}  // namespace flurm::ctld

// dbd/export/job_messages.hpp — stored jobs and steps as a controller would have reported them. Pure.
#pragma once
#include "acct/job.hpp"
#include "wire/msg/dbd_jobs.hpp"

namespace flurm::dbd {

/// Without the hashes of its script and environment.
wire::DbdJobStart start_message(const acct::Job& job);
wire::DbdJobComplete end_message(const acct::Job& job);
wire::DbdJobSuspend suspend_message(const acct::Job& job, acct::JobStateNumber state, TimeS time);
wire::DbdStepStart start_message(const acct::Job& job, const acct::Step& step);
wire::DbdStepComplete end_message(const acct::Job& job, const acct::Step& step);

}  // namespace flurm::dbd

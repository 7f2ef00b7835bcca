// handlers/submit/retry.hpp — a batch job's #FLURM options at its submission, and the checks of each retry.
#pragma once
#include <memory>
#include <string>

#include "handlers/context/controller.hpp"
#include "recovery/retry.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

struct JobKind {
  bool is_heterogeneous = false, has_burst_buffer = false, is_cron = false;
};

/// Returns a warning for the user, or an empty string. Errors: einval, with a message for the user.
Result<std::string> add_retry_options(const Controller& c, state::SubmitJob& command, JobKind kind);

/// The job as it would be pending.
model::Job as_requeued(model::Job job);

/// A further run is new work, so that a drain empties what it closes. Empty if the job could be submitted.
std::string why_closed(const state::ClusterState& state, const model::Job& job);

/// `job` is pending, and `request` becomes its larger one. Errors: why it is rejected; eagain.
io::Task<Result<state::UpdateJobs>> checked_growth(Controller& c, const model::Job& job, const recovery::Growth& growth,
                                                   model::JobRequest& request);

/// Whether the job may get these options. Returns a warning, or an empty string. Errors: einval.
Result<std::string> check_retry_options(const Controller& c, const state::ClusterState& state, const model::Job& job,
                                        const conf::RetryOptions& options);

/// A larger request is checked as `scontrol update` by the job's owner would be, and must also fit on the nodes.
/// Errors: eagain, if the name service is down.
io::Task<Result<state::RetryChecked>> check_retry(Controller& c, std::shared_ptr<const model::Job> job);

}  // namespace flurm::ctld

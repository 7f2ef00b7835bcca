// handlers/submit/retry.hpp — a batch job's #FLURM options at its submission, and the checks of each retry.
#pragma once
#include <memory>
#include <string>

#include "handlers/context/controller.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

struct JobKind {
  bool is_heterogeneous = false, has_burst_buffer = false, is_cron = false;
};

/// Returns a warning for the user, or an empty string. Errors: einval, with a message for the user.
Result<std::string> add_retry_options(const Controller& c, state::SubmitJob& command, JobKind kind);

/// A larger request is checked as `scontrol update` by the job's owner would be, and must also fit on the nodes.
/// Errors: eagain, if the name service is down.
io::Task<Result<state::RetryChecked>> check_retry(Controller& c, std::shared_ptr<const model::Job> job);

}  // namespace flurm::ctld

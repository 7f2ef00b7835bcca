// http_api/trial_submission.hpp — what sbatch would get from this controller, without submitting anything.
#pragma once
#include "http_api/asked.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::api {

/// The protocols of the releases that the viewer's sbatch may have, because a job follows the rules of its client: that
/// of the parameter `release`, or of the newest job in the queue, the viewer's own first. Without any job, they are the
/// newest and the oldest. Reads all jobs: not for the loop's thread. Errors: einval.
Result<std::vector<std::uint16_t>> sbatch_versions(const Asked& asked);

/// The job as it would be queued; of an array, one task. It has passed the checks of a submission, including the
/// job_submit plugins, and its command was applied to a copy of the state. Loop thread only.
/// Errors: why sbatch of this protocol would fail, with the text for the user.
io::Task<Result<model::Job>> trial_submission(ctld::Controller& c, const Asked& asked, std::uint16_t version,
                                              wire::JobDesc desc);

}  // namespace flurm::api

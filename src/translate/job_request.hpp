// translate/job_request.hpp — between what a client asks for on the wire and what the state keeps.
#pragma once
#include "base/result.hpp"
#include "model/job.hpp"
#include "model/partition.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// For texts from users that have no limit of their own.
inline constexpr std::size_t kTextBytesMax = std::size_t{1} << 20;

/// Errors: pathname_too_long, which Slurm says of any text.
Result<void> check_length(std::string_view name, std::string_view text, std::size_t most);
/// check_length() for all texts of a submission or an update.
Result<void> check_lengths(const wire::JobDesc& desc);

/// The request with Slurm's defaults filled in, as far as they need no other job. `partition`: the first one asked for,
/// or null. Errors are those that sbatch shows for a request that no controller would take.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c _validate_job_desc(), _copy_job_desc_to_job_record().
Result<model::JobRequest> job_request(const wire::JobDesc& desc, const model::Settings& settings,
                                      const model::Partition* partition);

/// Moves script, arguments and environment out of `desc`.
model::JobPayload job_payload(wire::JobDesc& desc);

}  // namespace flurm::ctld

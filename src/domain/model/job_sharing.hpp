// model/job_sharing.hpp — what the jobs of one user have in common is kept once, in memory and in snapshots.
//
// Jobs of a loop or an array differ in a name or an argument, and each brings the same script and some kilobytes of
// the same environment. Sharing changes no value, so members need not agree on it.
#pragma once
#include <memory>

#include "model/job.hpp"

namespace flurm::model {

/// The first format of the state whose snapshots store a job by what differs from an earlier one.
inline constexpr std::uint16_t kStoresDifferences = 13;
/// Whether this archive does. Dumps show each job whole.
bool stores_differences(const codec::Archive& ar);
/// The first one in which a job that waits as the earlier one does is stored by little more than its times.
inline constexpr std::uint16_t kStoresAlikeJobs = 14;

/// The same value, in the memory of `earlier` as far as they are equal. `earlier` may be null.
std::shared_ptr<const JobRequest> shared_with(JobRequest request, const Job* earlier);
std::shared_ptr<const JobPayload> shared_with(JobPayload payload, const Job* earlier);

/// As fields(), without the request, script, variables and progress that `earlier` has too. Only for packing and
/// unpacking.
void fields_after(codec::Archive& ar, Job& job, const Job& earlier);

}  // namespace flurm::model

// workload/sacct.hpp — jobs from the output of `sacct -P`.
#pragma once
#include "base/result.hpp"
#include "base/time_zone.hpp"
#include "workload/workload.hpp"

namespace flurm::workload {

inline constexpr std::string_view kSacctCommand = "sacct -a -X -D -P -S now-30days -o ";
/// The columns that give the best replay. All supported releases have them.
inline constexpr std::string_view kSacctFormat =
    "JobID,User,Account,QOS,Partition,Submit,Eligible,Start,Elapsed,Timelimit,State,ReqTRES,AllocTRES,Reservation,"
    "Constraints";

/// Returns the jobs in the order of the file. If it has several clusters, only those of `cluster` are kept.
/// Errors: einval, with the command to run, if the header or a required column is missing.
Result<Workload> read_sacct(std::string_view text, std::string_view cluster, TimeZone zone);

}  // namespace flurm::workload

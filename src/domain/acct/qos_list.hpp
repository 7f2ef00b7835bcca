// acct/qos_list.hpp — a job that requests several QOS (--qos=a,b) waits in each of them, and runs in one.
#pragma once
#include <vector>

#include "acct/books.hpp"
#include "model/job.hpp"

namespace flurm::acct {

/// The job as if it had requested only `qos`. If it has no time limit of its own, that QOS's MaxWall can lower it.
model::Job in_qos(const model::Job& job, const Qos& qos);
/// in_qos() for each QOS of its list that still exists, in the order in which they are tried. Empty for a job that has
/// one QOS.
std::vector<model::Job> in_each_qos(const Books& books, const model::Job& job);

}  // namespace flurm::acct

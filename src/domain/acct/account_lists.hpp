// acct/account_lists.hpp — lists of accounts that include the accounts below them.
#pragma once
#include <cstdint>
#include "acct/books.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"

namespace flurm::acct {

/// The association to compare with the partition's AllowAccounts or DenyAccounts: the nearest listed one at or above
/// `assoc`, or else `assoc`. AllowAccounts is not hierarchical for jobs of 22.05's clients.
std::uint32_t assoc_for_partition(const Books& books, const model::Partition& partition, std::uint32_t assoc,
                                  const model::JobRequest& job);

/// Whether the reservation is for the job's user and account. `books` may be null.
/// Source: slurm 26.05 src/slurmctld/reservation.c _set_assoc_list(), _valid_job_access_resv().
bool admits_owner(const model::Reservation& reservation, const model::JobRequest& job, const Books* books,
                  const model::Settings& settings);

}  // namespace flurm::acct

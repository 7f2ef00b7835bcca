// acct/account_lists.hpp — lists of accounts that include the accounts below them.
#pragma once
#include <span>
#include <string_view>
#include "acct/books.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"

namespace flurm::acct {

/// The association's account or the nearest one above it that is among `names`; empty if there is none.
std::string_view listed_account(const Books& books, const Assoc* assoc, std::span<const std::string_view> names);

/// Whether the reservation is for the job's user and account. `books` may be null.
/// Source: slurm 26.05 src/slurmctld/reservation.c _set_assoc_list(), _valid_job_access_resv().
bool admits_owner(const model::Reservation& reservation, const model::JobRequest& job, const Books* books,
                  const model::Settings& settings);

}  // namespace flurm::acct

// acct/account_lists.cpp — see account_lists.hpp.
#include "acct/account_lists.hpp"

#include <algorithm>
#include <vector>

namespace flurm::acct {

std::string_view listed_account(const Books& books, const Assoc* assoc, std::span<const std::string_view> names) {
  for (; assoc != nullptr; assoc = books.assocs().find(assoc->parent_id))
    if (std::ranges::find(names, assoc->account) != names.end()) return assoc->account;
  return {};
}

bool admits_owner(const model::Reservation& reservation, const model::JobRequest& job, const Books* books,
                  const model::Settings& settings) {
  const bool names_pairs = !reservation.user_ids.empty() && !reservation.users_denied && !reservation.accounts_denied;
  if (books == nullptr || !settings.reserves_for_subaccounts || reservation.account_names.empty() || names_pairs)
    return reservation.admits(job.user_id, job.account);
  const std::vector<std::string_view> names(reservation.account_names.begin(), reservation.account_names.end());
  const std::string_view listed =
      listed_account(*books, books->account_assoc(settings.cluster_name, job.account), names);
  return reservation.admits(job.user_id, listed.empty() ? std::string_view(job.account) : listed);
}

}  // namespace flurm::acct

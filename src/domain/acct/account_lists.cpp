// acct/account_lists.cpp — see account_lists.hpp.
#include "acct/account_lists.hpp"

#include <algorithm>

#include "base/words.hpp"
#include "model/client_rules.hpp"

namespace flurm::acct {
namespace {

template <class Names>
const Assoc* nearest_listed(const Books& books, const Assoc* assoc, const Names& names) {
  while (assoc != nullptr && std::ranges::find(names, assoc->account) == names.end())
    assoc = books.assocs().find(assoc->parent_id);
  return assoc;
}

}  // namespace

std::uint32_t assoc_for_partition(const Books& books, const model::Partition& partition, std::uint32_t assoc,
                                  const model::JobRequest& job) {
  const bool allows_all = partition.allow_accounts.empty() || same_word(partition.allow_accounts, "all");
  const std::string& list = allows_all ? partition.deny_accounts : partition.allow_accounts;
  // 22.05 knows no subaccounts here, but the choice of a client must not lift a denial.
  if (list.empty() || (!allows_all && !model::follows(job, model::ClientRule::allows_subaccounts))) return assoc;
  const Assoc* listed = nearest_listed(books, books.assocs().find(assoc), split_names(list));
  return listed != nullptr ? listed->id : assoc;
}

bool admits_owner(const model::Reservation& reservation, const model::JobRequest& job, const Books* books,
                  const model::Settings& settings) {
  const bool names_pairs = !reservation.user_ids.empty() && !reservation.users_denied && !reservation.accounts_denied;
  if (books == nullptr || !settings.reserves_for_subaccounts || reservation.account_names.empty() || names_pairs)
    return reservation.admits(job.user_id, job.account);
  const Assoc* listed =
      nearest_listed(*books, books->account_assoc(settings.cluster_name, job.account), reservation.account_names);
  return reservation.admits(job.user_id, listed != nullptr ? listed->account : job.account.str());
}

}  // namespace flurm::acct

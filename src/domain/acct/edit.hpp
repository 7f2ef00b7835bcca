// acct/edit.hpp — the changes that books go through, each keeping the tree and the defaults whole.
#pragma once
#include <set>
#include <string>

#include "acct/books.hpp"

namespace flurm::acct {

/// A record that comes back has the id and number of `old`; without one it gets new ones.
template <class Record>
void number_as(Books& books, Record& record, const Record* old) {
  if (!old) return books.give_number(record);
  record.id = old->id;
  record.cluster_number = old->cluster_number;
}

/// The cluster with the root account's association and root's in it. `root`: limits and QOS of the root account's.
/// A deleted cluster comes back.
void add_cluster(Books& books, Cluster cluster, const Assoc& root, TimeS now);

/// Makes an association, or brings back a deleted one, beneath its account (users) or `parent` (accounts). `wish` has
/// the names and limits. `rank`: see Assoc::rank.
/// Nothing is done when there is a live one: null. Errors: invalid_parent_account.
Result<const Assoc*> add_assoc(Books& books, const Assoc& wish, const std::string& parent, std::uint32_t rank,
                               TimeS now);

/// Moves an account's association beneath another account; when that one is below it, that one takes its place.
/// Errors: invalid_parent_account (there is none, or it is itself or the root), same_parent_account.
Result<void> move_account(Books& books, std::uint32_t id, const std::string& parent, TimeS now);

/// Makes its account the user's default on its cluster, in all partitions.
void make_default(Books& books, std::uint32_t id, TimeS now);
/// Leaves the user without a default account on the cluster.
void clear_default(Books& books, const std::string& cluster, const std::string& user, TimeS now);
/// If the user has associations on the cluster but no default, one of the newest becomes it: as in slurmdbd that of the
/// account whose name comes first.
void ensure_default(Books& books, const std::string& cluster, const std::string& user, TimeS now);

/// The user's record, if there is one, with their associations and wckeys and their place among coordinators.
void rename_user(Books& books, const std::string& from, const std::string& to);

/// Associations and all below them. Those in `used` stay, marked as deleted and without limits; the others go.
void remove_assocs(Books& books, const std::set<std::uint32_t>& ids, const std::set<std::uint32_t>& used, TimeS now);
/// `ids` and all live ones below them.
std::set<std::uint32_t> with_below(const Books& books, const std::set<std::uint32_t>& ids);

/// Jobs of `id` may preempt those of themselves, directly or over others.
bool preemption_loop(const Books& books, std::uint32_t id, const std::set<std::uint32_t>& preempt);
/// The QOS disappears from the lists of those that have it. Where it is the default it stays so: sacctmgr looks for
/// that afterwards, and takes the removal back.
void forget_qos(Books& books, std::uint32_t id, TimeS now);

}  // namespace flurm::acct

// dbd/common/select.hpp — which records a condition of a message means.
#pragma once
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "acct/books.hpp"
#include "dbd/common/wanted.hpp"
#include "wire/msg/dbd_conditions.hpp"

namespace flurm::dbd {

/// Empty: everything. Where both the list and the table may be long, see wanted.hpp.
bool wanted(const std::vector<std::string>& list, const std::string& item);
bool wanted(const std::vector<std::string>& list, std::uint32_t number);

/// Whether a condition means a wckey, be it deleted or not.
struct WckeyFilter {
  const wire::WckeyCond& cond;
  Wanted users{cond.user_list}, names{cond.name_list}, ids{cond.id_list};

  bool matches(const acct::Wckey& wckey) const {
    return wanted(cond.cluster_list, wckey.cluster) && users(wckey.user) && names(wckey.name) && ids(wckey.number());
  }
};

/// In the order of the clusters' names, each cluster's as its tree is written.
/// `version`: the client's. `with_below` adds the descendants of each match.
std::vector<acct::Books::Placed> select_assocs(const acct::Books& books, const wire::AssocCond& cond,
                                               std::uint16_t version, bool with_below = false);

/// For the numbers of `named` and of the cluster's associations below them, deleted ones too: to which of `named` their
/// usage belongs.
using Owners = std::unordered_map<std::uint32_t, std::vector<std::uint32_t>>;
Owners owners_of_usage(const acct::Books& books, const std::string& cluster, const std::set<std::uint32_t>& named);

/// Their ids: in the order of their names where names are asked for, as slurmdbd's index has them, else of the ids.
std::vector<std::uint32_t> select_qos(const acct::Books& books, const wire::QosCond& cond, bool with_deleted);

/// How a person is told which association it is.
std::string describe(const acct::Books& books, const acct::Assoc& assoc, bool removing);

/// Whether its description, organization and flags meet the condition.
bool has_attributes(const acct::Account& account, const wire::AccountCond& cond);
/// Whether it meets the condition, be it deleted or not.
bool has_attributes(const acct::Cluster& cluster, const wire::ClusterCond& cond);

/// Flags of a cluster that reports here through AccountingStorageExternalHost, and has its associations elsewhere.
inline bool is_external(std::uint32_t cluster_flags) {
  constexpr std::uint32_t kExternal = 1U << 12;  // CLUSTER_FLAG_EXT
  return cluster_flags != kNoVal32 && (cluster_flags & kExternal) != 0;
}

}  // namespace flurm::dbd

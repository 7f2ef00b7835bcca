// acct/shared_limits.cpp — see shared_limits.hpp.
#include "acct/shared_limits.hpp"

#include "acct/taken.hpp"

namespace flurm::acct {
namespace {

/// Associations and QOS have the same names for these.
bool limits_group(const auto& limits) {
  return limits.grp_jobs != kInfinite32 || limits.grp_wall != kInfinite32 || !limits.grp_tres.empty() ||
         !limits.grp_tres_mins.empty() || !limits.grp_tres_run_mins.empty();
}

bool limits_users_or_accounts(const Qos& qos) {
  return qos.max_jobs_pa != kInfinite32 || qos.max_jobs_pu != kInfinite32 || !qos.max_tres_pa.empty() ||
         !qos.max_tres_pu.empty() || !qos.max_tres_run_mins_pa.empty() || !qos.max_tres_run_mins_pu.empty();
}

}  // namespace

bool has_shared_limit(const Books& books, const Claimant& job) {
  const QosOrder order = qos_order(books, job);
  for (const Qos* qos : {order.first, order.second})
    if (qos && (limits_group(*qos) || limits_users_or_accounts(*qos))) return true;
  for (const Assoc* assoc = books.assocs().find(job.assoc); assoc; assoc = books.assocs().find(assoc->parent_id))
    if (limits_group(assoc->limits) || assoc->limits.max_jobs != kInfinite32) return true;
  return false;
}

}  // namespace flurm::acct

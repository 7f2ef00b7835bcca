// acct/loans.hpp — each account's quota, its use of it, and what it has borrowed beyond it.
//
// A QOS lends if it has a quota (MaxTRESPerAccount or GrpTRES) and preempts another QOS. What a job holds in that other
// QOS is a loan.
#pragma once
#include <string>
#include <vector>

#include "acct/running.hpp"

namespace flurm::acct {

/// The limits of one QOS that lends, for one account.
struct Quota {
  std::string qos;
  TresCounts limit;        ///< the lower of MaxTRESPerAccount and GrpTRES
  TresCounts used;         ///< by the account's own jobs in this QOS
  bool is_shared = false;  ///< A limit is GrpTRES, and other accounts may use the QOS too.
};

struct AccountLoans {
  std::string account;
  std::vector<Quota> quotas;  ///< by QOS ID
  TresCounts borrowed;
  std::uint32_t borrowing_jobs = 0;
};

/// By name, the accounts that have a user who may use a QOS that lends, or that have jobs in such a QOS or on loan.
/// Jobs of subaccounts count for those alone, as with MaxTRESPerAccount. It is empty unless QOS preempt and limits are
/// enforced. `books` must have absolute limits (acct/relative_qos.hpp). It reads all associations and active jobs.
std::vector<AccountLoans> account_loans(const Books& books, const model::Settings& settings,
                                        const PersistentMap<model::Job>& active,
                                        const Running::PartitionNamed& partition_named);

}  // namespace flurm::acct

// acct/breach.cpp — a broken limit in the words of sacctmgr.
#include "acct/breach.hpp"

#include "acct/limit_reason.hpp"
#include "acct/taken.hpp"
#include "fmt/format.h"

namespace flurm::acct {
namespace {

/// `of_qos`: whose jobs count, where the limit is a QOS's.
void add_breach(const Breaches& in, Breach breach, Scope of_qos) {
  if (in.assoc) {
    const std::string whose = in.assoc->user.empty() ? "Account" : "User " + in.assoc->user + " in account";
    breach.text = fmt::format("{} {} has {}", whose, in.assoc->account, breach.text);
    breach.scope = scope_key(Scope::assoc, in.assoc->id);
  } else {
    const Assoc* own = in.books->assocs().find(in.job->assoc);
    const Assoc* account =
        own && of_qos == Scope::qos_account ? in.books->account_assoc(own->cluster, own->account) : nullptr;
    breach.text = fmt::format("QOS {} has {}", in.qos->name, breach.text);
    breach.scope = scope_key(of_qos, in.qos->id, account ? account->id : of_qos == Scope::qos_user ? in.job->user : 0);
  }
  in.all->push_back(std::move(breach));
}

}  // namespace

bool Breaches::stop(std::uint32_t reason, std::uint64_t limit, std::uint64_t used, std::uint64_t wanted) const {
  if (!all) return true;
  struct Row {
    const char *key, *unit;
    LimitReason reason;
    Scope scope = Scope::qos;
  };
  static constexpr Row kRows[] = {
      {"GrpJobs", "", reason_qos_grp_jobs},
      {"GrpJobs", "", reason_assoc_grp_jobs},
      {"MaxJobs", "", reason_assoc_max_jobs},
      {"MaxJobsPerUser", "", reason_qos_max_jobs_user, Scope::qos_user},
      {"MaxJobsPerAccount", "", reason_qos_max_jobs_account, Scope::qos_account},
      {"GrpWall", " minutes", reason_qos_grp_wall},
      {"GrpWall", " minutes", reason_assoc_grp_wall},
      {"MaxWall", " minutes", reason_qos_max_wall},
      {"MaxWall", " minutes", reason_assoc_max_wall},
  };
  for (const Row& row : kRows)
    if (row.reason == reason)
      add_breach(*this, {reason, fmt::format("{}={}{}", row.key, limit, row.unit), 0, used, wanted}, row.scope);
  return false;
}

bool Breaches::stop(TresKind kind, std::uint32_t id, std::uint64_t limit, std::uint64_t used,
                    std::uint64_t wanted) const {
  if (!all) return true;
  using enum TresLimit;
  struct Row {
    const char* key;
    TresKind kind;
    TresLimit of_qos, of_assoc;
    Scope scope = Scope::qos;
  };
  static constexpr Row kRows[] = {
      {"GrpTRES", TresKind::grp, qos_grp, assoc_grp},
      {"GrpTRESMins", TresKind::grp_mins, qos_grp_mins, assoc_grp_mins},
      {"GrpTRESRunMins", TresKind::grp_run_mins, qos_grp_run_mins, assoc_grp_run_mins},
      {"MaxTRES", TresKind::max_job, qos_max_job, assoc_max_job},
      {"MaxTRESPerNode", TresKind::max_node, qos_max_node, assoc_max_node},
      {"MaxTRESMins", TresKind::max_mins, qos_max_mins_job, assoc_max_mins_job},
      {"MaxTRESPerAccount", TresKind::max_account, qos_max_account, {}, Scope::qos_account},
      {"MaxTRESPerUser", TresKind::max_user, qos_max_user, {}, Scope::qos_user},
      {"MinTRES", TresKind::min_job, qos_min_job, {}},
      {"MaxTRESRunMinsPerAccount", TresKind::account_run_mins, qos_account_run_mins, {}, Scope::qos_account},
      {"MaxTRESRunMinsPerUser", TresKind::user_run_mins, qos_user_run_mins, {}, Scope::qos_user},
  };
  const Row& row = *std::ranges::find(kRows, kind, &Row::kind);
  const Tres* tres = books->tres.find(id);
  const std::string name = !tres ? std::to_string(id) : tres->name.empty() ? tres->type : tres->type + "/" + tres->name;
  const std::uint32_t reason = limit_reason(assoc ? row.of_assoc : row.of_qos, id, tres_type(*books, id));
  add_breach(*this,
             {reason, fmt::format("{}={}={}{}", row.key, name, limit, id == tres_mem ? "M" : ""), 0, used, wanted},
             row.scope);
  return false;
}

}  // namespace flurm::acct

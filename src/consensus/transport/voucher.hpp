// transport/voucher.hpp — for controllers without a secret: the site's MUNGE (or auth/slurm) says who is at the other
// end of a connection. Whom it names as root or SlurmUser may do all with the cluster anyway.
#pragma once
#include <sys/types.h>

#include <string>

#include "auth/authenticator.hpp"
#include "base/result.hpp"
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::cluster {

/// Loop thread only; the authenticator is asked on a worker, and has to outlive the link.
class Voucher {
 public:
  Voucher(io::Loop& loop, const auth::Authenticator& authenticator, uid_t slurm_user)
      : loop_(&loop), authenticator_(&authenticator), slurm_user_(slurm_user) {}

  /// A credential which says that this process states that. Errors: auth_cred_invalid.
  io::Task<Result<std::string>> vouch(std::string statement) const;
  /// Whether root or SlurmUser has stated that. Errors: eperm, with the reason.
  io::Task<Result<void>> check(std::string credential, std::string statement) const;

 private:
  io::Loop* loop_;
  const auth::Authenticator* authenticator_;
  uid_t slurm_user_;
};

}  // namespace flurm::cluster

// spank/pam_session.hpp — UsePAM: a session of the PAM service "slurm" for the user of a step, as slurmstepd opens one.
#pragma once
#include <memory>
#include <string>

#include "base/result.hpp"

struct pam_handle;

namespace flurm::spank {

/// Lasts as long as the object. What the service's modules set for this process (limits, niceness, login uid, keyring)
/// its tasks inherit; variables of pam_env reach no task, as in Slurm.
class PamSession {
 public:
  /// host: where the user is said to come from. Errors: node_execve_failed, when a module refuses the user or cannot be loaded.
  static Result<PamSession> open(const std::string& user, const std::string& host);

 private:
  struct Close {
    void operator()(pam_handle* handle) const;
  };
  explicit PamSession(pam_handle* handle) : handle_(handle) {}
  std::unique_ptr<pam_handle, Close> handle_;
};

}  // namespace flurm::spank

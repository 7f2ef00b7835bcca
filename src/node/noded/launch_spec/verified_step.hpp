// noded/launch_spec/verified_step.hpp — the facts about a step that the controller has confirmed.
//
// A user's srun composes the launch request, and only the credential in it is signed. Whatever root does for the step
// (names in the spool, limits, variables for Prolog and Epilog) takes its facts from here, not from the request.
#pragma once
#include <cstdint>
#include <utility>

#include "base/result.hpp"
#include "exec/step_key.hpp"
#include "io/task.hpp"
#include "wire/cred.hpp"
#include "wire/msg/launch_tasks.hpp"

namespace flurm::noded {

struct NodeContext;

class VerifiedStep {
 public:
  /// Checks the sender, the credential's signature and age, and that `request` is for its step, user and nodes. Root
  /// and SlurmUser need no signature for --no-allocate. `request` must outlive the task. Loop thread only.
  /// Errors: user_id_missing, access_denied, not_supported, node_invalid_job_credential, node_credential_expired,
  /// auth_cred_invalid. Their text is for the log.
  static io::Task<Result<VerifiedStep>> verify(NodeContext& node, const wire::LaunchTasks& request,
                                               std::uint32_t sender_uid);

  const wire::Cred& credential() const { return credential_; }
  const exec::StepKey& key() const { return key_; }
  std::uint32_t uid() const { return uid_; }
  std::uint32_t gid() const { return gid_; }
  /// The leader of its heterogeneous job; 0 if there is none or it is not confirmed. The credential lacks it, so the
  /// controller is asked, but only for a step that uses MPI or runs the prolog.
  std::uint32_t het_job_id() const { return het_job_id_; }

 private:
  explicit VerifiedStep(wire::Cred credential) : credential_(std::move(credential)) {}

  wire::Cred credential_;
  exec::StepKey key_;
  std::uint32_t uid_ = 0, gid_ = 0, het_job_id_ = 0;
};

}  // namespace flurm::noded

// replica/audit_log.hpp — copies new audit records to the controller's log.
#pragma once
#include "io/clock.hpp"
#include "replica/replica.hpp"

namespace flurm::ctld {

/// Every controller logs the records that are made while it runs. Loop thread only; the replica must outlive it.
class AuditLog {
 public:
  explicit AuditLog(const Replica& replica) : replica_(replica) {}

  /// Call after each change of the state.
  void state_changed();

 private:
  const Replica& replica_;
  const TimeS started_ = io::now();
  state::audit::Trail logged_;
};

}  // namespace flurm::ctld

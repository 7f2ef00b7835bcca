// sched/pass/quotas.hpp — the limits on what may run at once: those of accounting, of arrays, and max_powered_nodes.
#pragma once
#include "sched/pass/input.hpp"
#include "sched/queue/assoc_limits.hpp"

namespace flurm::sched {

class Quotas {
 public:
  Quotas(const PassInput& in, acct::Running& running);

  AssocLimits& accounting() { return accounting_; }
  /// The jobs that ran before the pass, as accounting() counts them.
  acct::Running& running() { return running_; }
  bool array_may_grow(const model::Job& job) const;
  /// The limit that stops the job whatever it would be allocated, if there is one.
  model::JobReason before(const QueueEntry& entry) const {
    return accounting_.before(in_.job_of(entry), entry.partition);
  }
  /// The same, from a cache where that is possible.
  model::JobReason known_before(const QueueEntry& entry) {
    return in_.queued(entry).in_each_qos ? before(entry) : accounting_.before(in_.queued(entry), entry.partition);
  }
  /// The limit that the job would exceed with these resources, if there is one.
  model::JobReason after(const QueueEntry& entry, const Holding& holding);
  void take(const QueueEntry& entry, const Holding& holding);

 private:
  const PassInput& in_;
  acct::Running& running_;
  AssocLimits accounting_;
  std::map<std::uint32_t, std::uint32_t> tasks_started_;  // The key is the array's job ID.
  Bitmap powered_;                                        // With max_powered_nodes, these nodes are on or will be.
};

}  // namespace flurm::sched

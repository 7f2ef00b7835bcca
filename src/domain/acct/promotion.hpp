// acct/promotion.hpp — which jobs borrow, and to which QOS of their lists they can move while they run.
#pragma once
#include <vector>

#include "acct/books.hpp"
#include "model/job.hpp"
#include "model/partition.hpp"
#include "model/reservation.hpp"

namespace flurm::acct {

/// Whether QOS preempt each other at all.
inline bool preempts_by_qos(const model::Settings& settings) {
  return settings.preempt.enabled() && settings.preempt.by == model::PreemptRule::By::qos;
}

/// The QOS that precede the job's own in its list, and preempt that. A job that has any is a borrower.
std::vector<const Qos*> lenders_of(const Books& books, const model::Job& job);
/// Whether the job's QOS preempts another one of its list, in which the job could borrow.
bool may_borrow(const Books& books, const model::Job& job);

/// Those of lenders_of() that a running job may use where it runs, whatever their limits. It is empty for a job in its
/// grace time, and for a heterogeneous one. `reservation` is the job's, or null.
std::vector<const Qos*> promotion_targets(const Books& books, const model::Settings& settings, const model::Job& job,
                                          const model::Partition& partition, const model::Reservation* reservation);

}  // namespace flurm::acct

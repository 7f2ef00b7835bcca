// sched/pass/backfill_cycle.hpp — the second half of a pass: which blocked jobs backfill considers, in which order.
#pragma once
#include "sched/pass/group_reclaim.hpp"
#include "sched/pass/het_jobs.hpp"

namespace flurm::sched {

struct BackfillParts {
  Decisions& decisions;
  Blocking& blocking;
  Quotas& quotas;
  Capacity& capacity;
  LicenseUse& licenses;
  ShapeChoice& shapes;
  RunTimes& run_times;
  PreemptionSearch& preemption;
  GroupReclaim& reclaim;
  Starts& starts;
  HetJobs& het_jobs;
  SlotSearch& slots;
};

/// Starts or plans the jobs that are held back. It returns whether each of them had its turn.
bool run_backfill(const PassInput& in, const BackfillParts& parts);

}  // namespace flurm::sched

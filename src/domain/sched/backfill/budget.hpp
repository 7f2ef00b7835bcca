// sched/backfill/budget.hpp — divides the work of a backfill cycle between partitions and users.
#pragma once
#include <cstdint>
#include <unordered_map>
#include <vector>
#include "model/backfill.hpp"
#include "sched/queue/queue.hpp"

namespace flurm::sched {

/// A *plan* is a search for a later start. A *probe* tests only whether a job can start now. Jobs that start are free.
///
/// Half of the plans go to the jobs in queue order. The other half is divided evenly between the partitions, and within
/// each between its users. Probes are divided between all users of all partitions.
class Budget {
 public:
  struct Ticket {
    std::uint32_t group = 0;  ///< one user's jobs in one partition
    std::uint32_t tasks = 0;  ///< that may be planned; 0: a bf_max_job_* option excludes the job from backfill
  };

  Budget(const model::BackfillOptions& options, std::uint32_t plans, std::size_t partitions)
      : options_(options), common_plans_(plans), partitions_(partitions) {}

  /// To be called for each job in queue order, followed by divide().
  Ticket enroll(const QueuedJob& job, std::uint32_t partition);
  void divide();

  std::uint32_t plans_for(const Ticket& ticket) const;
  /// `reservations`: how many of the plans reserved resources.
  void charge_plans(const Ticket& ticket, std::uint32_t plans, std::uint32_t reservations);
  bool has_probe(const Ticket& ticket) const { return groups_[ticket.group].failed_probes < probes_per_group_; }
  void charge_probe(const Ticket& ticket) { ++groups_[ticket.group].failed_probes; }

 private:
  struct Group {
    std::uint32_t partition = 0, user = 0;
    std::uint32_t tasks = 0, plans = 0, failed_probes = 0;
  };
  struct PartitionShare {
    std::uint32_t users = 0, tasks = 0, plans = 0, reservations = 0;
  };
  std::uint32_t group_of(std::uint32_t partition, std::uint32_t user);

  const model::BackfillOptions& options_;
  std::uint32_t common_plans_, probes_per_group_ = 0;
  std::vector<PartitionShare> partitions_;
  std::vector<Group> groups_;  // in the order of their first jobs
  std::unordered_map<std::uint64_t, std::uint32_t> group_index_;
  std::uint32_t last_group_ = 0;
  std::unordered_map<std::uint32_t, std::uint32_t> user_tasks_, assoc_tasks_;
};

}  // namespace flurm::sched

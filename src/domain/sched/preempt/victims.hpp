// sched/preempt/victims.hpp — the running jobs that a waiting one may preempt, found once in a pass for all that are
// like it.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "acct/books.hpp"
#include "model/priority.hpp"
#include "sched/queue/queue.hpp"
#include "sched/timeline/inventory.hpp"
#include "sched/types/plan.hpp"

namespace flurm::sched {

/// A job that may be preempted, with all of its components.
struct Victim {
  std::vector<const model::Job*> parts;
  std::vector<NodeIndex> nodes;  ///< each once
  std::uint16_t mode = 0;
  std::uint32_t order = 0;
  std::uint64_t least_priority = 0;  ///< of the waiting job; it matters within one QOS alone
};

/// The job, or all components of it that have nodes.
std::vector<const model::Job*> with_components(const View& view, const model::Job& job);

class Victims {
 public:
  /// All must outlive it. `scale`: of priority/multifactor, or null.
  Victims(const View& view, const Inventory& inventory, const model::PriorityScale* scale, TimeS now);

  /// In the order in which they are to go, whatever the pass has decided so far. They stay where they are.
  /// `anywhere`: also those that have no node of the job's partition.
  const std::vector<Victim>& of(const QueueEntry& entry, const model::Job& job, bool anywhere = false);
  /// How long one of them has to end by itself, in seconds.
  std::uint32_t grace_s(const QueueEntry& entry, const model::Job& running) const;
  const acct::Books& books() const { return *books_; }

 private:
  /// What the rules say about two jobs.
  enum class May : std::uint8_t { never, with_higher_priority, with_equal_priority, always };

  const model::Partition* partition_of(const model::Job& job) const;
  May by_rules(const QueueEntry& entry, const model::Job& job, const model::Job& running) const;
  /// It uses nodes of the waiting job's reservation, for as long as no job of that wants them.
  bool borrows_from(const QueueEntry& entry, const model::Job& running) const;
  /// False: no running job is in a partition and a QOS that the rules would let it preempt.
  bool may_have_some(const QueueEntry& entry, const model::Job& job);
  std::optional<Victim> as_victim(const QueueEntry& entry, const model::Job& job, const model::Job& running,
                                  bool anywhere) const;
  std::uint16_t mode_of(const Victim& victim) const;

  const View& view_;
  const Inventory& inventory_;
  const model::PriorityScale* scale_;
  TimeS now_;
  std::shared_ptr<const acct::Books> books_;
  std::vector<const model::Job*> samples_;  // a running job of each partition and QOS, once somebody has asked
  std::map<std::tuple<std::uint32_t, ReservationIndex, std::uint32_t, bool>, std::vector<Victim>>
      known_;  // by partition, reservation, QOS and `anywhere`
};

}  // namespace flurm::sched

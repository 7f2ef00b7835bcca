// sched/preempt/preemption.hpp — which running jobs give way to one that does not fit, within one scheduling pass.
//
// Jobs that are about to go (in their grace time, or cleaning up) count as gone: nobody else is preempted where waiting
// for them is enough. Source: slurm 22.05 select/cons_common job_test.c _run_now().
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <unordered_set>
#include <vector>

#include "model/licenses.hpp"
#include "model/priority.hpp"
#include "sched/preempt/victims.hpp"
#include "sched/queue/queue.hpp"
#include "sched/timeline/inventory.hpp"
#include "sched/types/plan.hpp"

namespace flurm::sched {

class Preemption {
 public:
  /// All must outlive it. `scale`: of priority/multifactor, or null.
  Preemption(const View& view, const Inventory& inventory, const model::PriorityScale* scale, TimeS now);

  /// The queue's entries as they are to be considered: a job goes before those that it may preempt.
  /// Empty: they are in that order.
  std::vector<const QueueEntry*> order(const Queue& queue) const;

  /// The pass has given this to a job: nobody else may count on it.
  void add(const Holding& holding);

  /// How a job gets a place.
  struct Way {
    Holding holding;
    std::vector<JobId> jobs;  // to be preempted; empty: those that go anyway are enough
    TimeS free_at;            // when it is expected to be free
    bool at_once = false;     // it is free as soon as jobs are suspended that have it
    bool frees_limit = false;  // it also waits for jobs that fill a group limit
  };
  /// Whether a job would fit with such a use of the nodes, and its place.
  using Fits = std::function<bool(const Usage& usage, Holding& holding)>;
  /// False: nothing goes, and nothing would have to go for this job, so find() finds nothing.
  bool may_help(const QueueEntry& entry, const model::Job& job);
  /// Nothing when there is no way.
  std::optional<Way> find(const QueueEntry& entry, const model::Job& job, const Fits& fits);
  /// For a job that lacks so many licenses: the jobs that must end for them, and a place once they have. Only ending
  /// returns licenses, so no job is suspended for them.
  std::optional<Way> reclaim(const QueueEntry& entry, const model::Job& job, model::Licenses missing, const Fits& fits);
  /// That way is taken: its jobs count as gone.
  void take(const Way& way);

  using Ids = std::unordered_set<std::uint32_t>;  // their order decides nothing
  using Row = std::vector<const Victim*>;
  /// The jobs that count as gone.
  const Ids& leaving() const { return gone_; }
  /// The jobs that this one may cancel or requeue, on whichever nodes, in the order in which they are to go.
  Row may_end_anywhere(const QueueEntry& entry, const model::Job& job);
  /// As find(), if `ending` were preempted. The way names those of them that are on its nodes.
  std::optional<Way> find_after(const QueueEntry& entry, const model::Job& job, const std::vector<JobId>& ending,
                                const Fits& fits) const;
  TimeS free_at(const QueueEntry& entry, const Way& way) const;

 private:
  /// Jobs that count for less than the inventory says.
  struct Without {
    std::span<const Ids* const> gone;
    const Ids& aside;  // they leave their cores alone
  };
  class Trial;

  bool leaves(const model::Job& job) const;
  std::optional<Way> find_by_suspending(const Row& victims, const Fits& fits) const;
  /// `to_suspend` stand aside, whichever of `victims` go.
  std::optional<Way> find_by_ending(Row victims, const Row& to_suspend, const Fits& fits);
  Bitmap nodes_of(const Holding& holding) const;
  /// It is not gone yet, and the job's priority is high enough.
  bool is_open_to(const QueueEntry& entry, const Victim& victim) const;
  /// Counts the use of `nodes` anew.
  void recount(Usage& usage, const Bitmap& nodes, const Without& without) const;
  void recount_future(const Bitmap& nodes);

  const View& view_;
  const Inventory& inventory_;
  const Cluster& cluster_;
  TimeS now_;
  std::shared_ptr<Victims> victims_;  // a copy, made to try something, has the same
  Ids gone_;                          // jobs that go, and those that this pass preempts
  std::vector<Holding> given_;        // in this pass
  Usage future_;                      // without the former, with the latter
  /// The use of nodes without these victims, to end and to suspend, where that was not enough for a job. The next one
  /// that has the same is refused by one look at it, until the pass gives or takes something.
  std::map<std::pair<Row, Row>, Usage> at_best_;
};

}  // namespace flurm::sched

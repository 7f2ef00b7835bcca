// sched/backfill/kept_plan.hpp — the slots of the last backfill cycle, which the next one takes over where they hold.
//
// A cycle goes through the last one's slots in their order, and notes the nodes whose timelines have come to differ at
// that point: by jobs that have started or ended since, or by slots that it has chosen differently. A search would
// find the same slot again unless such a node had room at the slot's start, or has room by then now. So only the slots
// that an event touches are searched anew, and the result is that of planning from scratch.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sched/select/shape.hpp"
#include "sched/timeline/inventory.hpp"

namespace flurm::sched {

class KeptPlan {
 public:
  /// A change of the profile.
  struct Entry {
    JobId job;  ///< 0: it cannot be taken over
    const Shape* shape = nullptr;
    TimeS start, end;
    Holding holding;
    Bitmap had_room{};  ///< at `start`
    int tries = 0;      ///< that its search has used
  };
  using EntryPtr = std::shared_ptr<const Entry>;

  /// When the queue's shapes are gone.
  void clear() { *this = KeptPlan(); }

  /// Begins a cycle on the inventory's timelines.
  void begin(const Inventory& inventory);
  /// The job's next slot of the last cycle, if none of changed() had room for it; else null.
  EntryPtr find(JobId job, const Shape* shape, std::int64_t duration_s);
  const std::vector<NodeIndex>& changed() const { return changed_; }
  /// To be called for each change of the profile.
  void record(EntryPtr entry);
  void end();

  /// What a job of a shape would get on a group of equal idle nodes; none if it cannot be planned by counts.
  struct Sample {
    Bitmap nodes;
    std::shared_ptr<const Holding> holding;
  };
  Profile::Memory& bounds() { return bounds_; }
  Sample& sample_of(const Shape* shape) { return samples_[shape]; }

 private:
  void mark(NodeIndex node);
  void mark(const Entry& entry);
  bool is_given_up() const;

  std::vector<EntryPtr> last_, present_;
  std::vector<std::pair<std::uint32_t, std::size_t>> by_job_;  // of last_, sorted
  std::size_t next_ = 0;                                       // in last_
  Profile::Memory bounds_;  // its versions are of the timelines that last_ was planned on
  Bitmap usable_, is_changed_;
  std::vector<NodeIndex> changed_;
  std::map<const Shape*, Sample> samples_;
};

}  // namespace flurm::sched

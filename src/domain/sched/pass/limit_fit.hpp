// sched/pass/limit_fit.hpp — moves a placement to other nodes where the limits of accounting depend on the choice.
//
// The placer knows no limits, and most jobs meet theirs anywhere. A job is therefore placed first, and placed again on
// some of the nodes only if that can help.
#pragma once
#include <functional>

#include "sched/pass/input.hpp"
#include "sched/queue/assoc_limits.hpp"

namespace flurm::sched {

/// Places the job as before, but only on these nodes. If that fails, the holding has no meaning.
using FitsOn = std::function<bool(const Bitmap& nodes, Holding& holding)>;

/// Moves `holding` onto `nodes` as far as it fits there. It keeps as few of its other nodes as possible.
void prefer_nodes(const Shape& shape, const Bitmap& nodes, const FitsOn& fits, Holding& holding);

class LimitFit {
 public:
  /// `usage` is what is in use in the pass. All arguments must outlive this object.
  LimitFit(const PassInput& in, const AssocLimits& accounting, const Usage& usage, Placer& placer)
      : in_(in), accounting_(accounting), usage_(usage), placer_(placer) {}

  bool is_within(const model::Job& job, const Shape& shape, const Holding& holding) const {
    return accounting_.after(job, shape.partition, holding) == model::JobReason::none;
  }
  /// Prefers the nodes that already count against the job's limits on nodes, which leaves room for later jobs.
  void spare(const model::Job& job, const Shape& shape, const FitsOn& fits, Holding& holding) const;
  /// If `holding` exceeds a limit, this looks for one that does not: on nodes that are already counted, or on nodes of
  /// another size or GPU type. It returns false, and leaves `holding` as it is, if there is none.
  bool obey(const model::Job& job, const Shape& shape, const FitsOn& fits, Holding& holding);

 private:
  Bitmap counted(const acct::NodeLimit& limit) const;
  /// Any choice among the result is within the limits. It has the first of `others` for which they have room.
  Bitmap within(const std::vector<acct::NodeLimit>& limits, const std::vector<NodeIndex>& others) const;
  std::vector<NodeIndex> emptiest_first(const Shape& shape) const;
  /// The partition's nodes by their hardware, without the rarest kinds if there are many. It is empty for one kind.
  const std::vector<Bitmap>& kinds_of(std::size_t partition);
  /// What the shape would be allocated on the nodes of this kind if they were idle.
  const std::optional<Holding>& when_idle(const Shape& shape, const Bitmap& kind);

  const PassInput& in_;
  const AssocLimits& accounting_;
  const Usage& usage_;
  Placer& placer_;
  std::map<std::size_t, std::vector<Bitmap>> kinds_;
  std::map<std::pair<const Shape*, const Bitmap*>, std::optional<Holding>> when_idle_;
};

}  // namespace flurm::sched

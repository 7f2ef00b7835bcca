// sched/pass/avoidance.hpp — a job prefers other nodes and GPUs to those that have failed it or its user. For a while
// after each failure, it waits rather than use them.
#pragma once
#include <deque>
#include <set>

#include "sched/pass/capacity.hpp"

namespace flurm::sched {

/// With model::kWholeNode as its GPU, a unit is a node.
using Units = std::vector<NodeGpu>;

struct AvoidedUnits {
  Units avoided;  ///< The job takes these only if it fits nowhere else.
  Units paused;   ///< It takes this subset only if it could never run without them.
  TimeS until;    ///< The first pause ends then.
};

class Avoidance {
 public:
  Avoidance(const PassInput& in, Capacity& capacity) : in_(in), capacity_(capacity) {}

  AvoidedUnits of(const model::Job& job) const;
  /// The shape without these units. If the rest that is in service could never run it, the shape is without only the
  /// nodes or only the GPUs among them, or null.
  const Shape* without(const Shape& shape, ReservationIndex reservation, Units units);
  const Shape& without_paused(const Shape& shape, ReservationIndex reservation, const model::Job& job);
  /// The job starts, which is a trial of the avoided units that it gets.
  void begin_trials(const model::Job& job, const Holding& holding);

 private:
  /// Until when the user's first run on the unit since `failed_at` keeps further ones away, or 0 without such a run.
  TimeS end_of_trial(std::uint32_t user, NodeGpu unit, TimeS failed_at) const;
  const Shape* without_all(const Shape& shape, ReservationIndex reservation, const Units& units);

  const PassInput& in_;
  Capacity& capacity_;
  std::set<std::pair<std::uint32_t, NodeGpu>> trials_;  // The number is a user ID.
  std::map<std::tuple<const Shape*, ReservationIndex, Units>, const Shape*> narrowed_;
  std::deque<Shape> shapes_;  // The placer remembers shapes by their addresses.
};

}  // namespace flurm::sched

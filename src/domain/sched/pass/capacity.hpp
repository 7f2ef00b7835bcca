// sched/pass/capacity.hpp — whether and where a job fits now, given the use of the nodes and the advance reservations.
#pragma once
#include <set>

#include "sched/pass/limit_fit.hpp"

namespace flurm::sched {

class Capacity {
 public:
  /// `usage` equals that of the inventory, and the pass adds what it starts. `available` is Blocking::available().
  Capacity(const PassInput& in, Usage& usage, Placer& placer, const Bitmap& available, const AssocLimits& accounting);

  const Usage& usage() const { return usage_; }
  const Bitmap& available() const { return available_; }
  Placer& placer() { return placer_; }
  LimitFit& limit_fit() { return limit_fit_; }
  Reservations& reservations() { return reservations_; }
  /// Those of the view come first, and their replacements follow.
  const Reservable& all_reservations() const { return all_reservations_; }

  /// What the reservations leave to the job if it starts now.
  ReservationAccess access_for(const QueueEntry& entry, const Shape& shape);
  /// Places the job on the available nodes, and within the limits of accounting if that is possible.
  Outcome place_now(const QueueEntry& entry, const Shape& shape, Holding& holding);
  Outcome place(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access, const Bitmap& nodes,
                Holding& holding);
  /// Returns a Preemption::Fits that refers to the arguments. Unlike place(), it does not find out why a job fails,
  /// which takes longer than the rest.
  auto fit_test(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access, const Bitmap& nodes) {
    return
        [&, this](const Usage& usage, Holding& holding) { return fits(entry, shape, access, usage, nodes, holding); };
  }
  /// What the shape would be allocated if all usable nodes were idle.
  const std::optional<Holding>& when_idle(const Shape& shape);
  void take(const Holding& holding) {
    usage_.add(holding);
    beyond_limits_.clear();
  }

 private:
  Outcome place_anywhere(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access,
                         const Bitmap& nodes, Holding& holding);
  /// Returns whether `holding` is within the limits afterwards.
  bool fit_limits(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access, const Bitmap& nodes,
                  Holding& holding);
  bool fits(const QueueEntry& entry, const Shape& shape, const ReservationAccess& access, const Usage& usage,
            const Bitmap& nodes, Holding& holding);

  const PassInput& in_;
  Usage& usage_;
  Placer& placer_;
  const Bitmap& available_;
  LimitFit limit_fit_;
  Reservable all_reservations_;
  Reservations reservations_{all_reservations_, in_.cluster, in_.now};
  std::map<std::pair<const Shape*, std::uint32_t>, Outcome> failed_;  // The number is ReservationAccess::key.
  // No choice of nodes helps these until another job starts. The numbers are that key, the kind of claim and the QOS.
  std::set<std::tuple<const Shape*, std::uint32_t, std::uint32_t, std::uint32_t>> beyond_limits_;
  std::map<const Shape*, std::optional<Holding>> when_idle_;
};

}  // namespace flurm::sched

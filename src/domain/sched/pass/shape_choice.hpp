// sched/pass/shape_choice.hpp — the variants of its shape that a job tries in this pass.
#pragma once
#include "sched/pass/avoidance.hpp"
#include "sched/pass/layers.hpp"
#include "sched/queue/assoc_limits.hpp"

namespace flurm::sched {

class ShapeChoice {
 public:
  struct Preference {
    const Shape* shape;
    bool has_preferred_features;
  };

  ShapeChoice(const PassInput& in, const AssocLimits& accounting, Layers& layers, Avoidance& avoidance)
      : in_(in), accounting_(accounting), layers_(layers), avoidance_(avoidance) {}

  /// The shape within its layers. It has no reboots if the user may not cause any, or --delay-boot is not over.
  const Shape& bootable(const QueueEntry& entry);
  /// That shape on as many nodes as accounting allows, and over any switches once the job has waited for fewer.
  const Shape& requested(const QueueEntry& entry);
  /// That shape without the job's paused nodes. This is the one that the job waits for.
  const Shape& of(const QueueEntry& entry) {
    return avoidance_.without_paused(requested(entry), entry.reservation, in_.job_of(entry));
  }
  /// What a job tries first, in order: with the features of --prefer, and without avoided nodes.
  std::vector<Preference> preferences(const QueueEntry& entry);
  Avoidance& avoidance() { return avoidance_; }

 private:
  std::int64_t eligible_s(const model::Job& job) const {
    return in_.now - (job.eligible_time ? job.eligible_time : job.submit_time);
  }
  bool has_waited_for_switches(const model::Job& job) const;

  const PassInput& in_;
  const AssocLimits& accounting_;
  Layers& layers_;
  Avoidance& avoidance_;
  std::map<std::pair<const Shape*, std::uint32_t>, Shape> narrowed_;  // The number is the most nodes.
};

}  // namespace flurm::sched

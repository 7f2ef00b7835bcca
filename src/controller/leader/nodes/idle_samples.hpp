// leader/nodes/idle_samples.hpp — collects the leader's samples of idle CPUs and GPUs, and says when to log them.
#pragma once
#include <optional>
#include <utility>

#include "state/accounting/idle_history.hpp"

namespace flurm::ctld {

/// Each sample stands for the time until the next one.
class IdleSamples {
 public:
  /// How often the samples are logged: while they change, and while they do not.
  static constexpr std::int64_t kChangingS = 60, kQuietS = 900;
  /// After a longer pause, the leader was stalled or its clock has leapt, and the time is left unrecorded.
  static constexpr std::int64_t kPauseMaxS = 90;

  /// Returns what is to be logged now, if anything.
  std::optional<state::IdleSample> add(TimeS now, const state::OccupiedTime& counts) {
    if (sampled_at_ && now > sampled_at_ && now - sampled_at_ <= kPauseMaxS) unlogged_.add(sampled_at_, now, counts_);
    if (!sampled_at_ || now < logged_at_) logged_at_ = now;
    has_changed_ = has_changed_ || counts != counts_;
    sampled_at_ = now;
    counts_ = counts;
    if (unlogged_.spans.empty() || now - logged_at_ < (has_changed_ ? kChangingS : kQuietS)) return std::nullopt;
    logged_at_ = now;
    has_changed_ = false;
    return std::exchange(unlogged_, {});
  }

 private:
  TimeS sampled_at_, logged_at_;
  state::OccupiedTime counts_;
  bool has_changed_ = true;
  state::IdleSample unlogged_;
};

}  // namespace flurm::ctld

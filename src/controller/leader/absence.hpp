// leader/absence.hpp — the time in which this leader did not hear the nodes: before it led, and while it stood still.
//
// A node that gets no answer tries again after pauses that double, up to 15 s. Until it has, the leader does not know
// that a job ended in time, or that a node is back from its reboot.
#pragma once
#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/types.hpp"

namespace flurm::ctld {

/// Beats are a second apart, which whole seconds may count as two. More is a pause of this process, or a leap of its
/// clock.
inline constexpr std::int64_t kBeatLateS = 2;

class Absence {
 public:
  /// Any controller was elected, after there had been no leader for `outage_s`. Quick elections in a row do not prolong
  /// each other's wait, or time limits would never be enforced.
  void elected(TimeS now, std::int64_t outage_s) {
    if (outage_s > kBeatLateS || now > heard_at_ + kRestS || now < ended_) end(now, kLongestPauseS);
  }
  /// This one leads from now on.
  void lead(TimeS now) { beaten_ = now; }
  /// Once a second.
  void beat(TimeS now) {
    if (const std::int64_t gap_s = now - std::exchange(beaten_, now); gap_s > kBeatLateS) end(now, gap_s);
  }
  /// When the last one ended.
  TimeS ended() const { return ended_; }
  /// The same while nodes may still have news of it; else 0.
  TimeS unheard_until(TimeS now) const { return ended_ <= now && now < heard_at_ ? ended_ : TimeS{}; }

 private:
  static constexpr std::int64_t kLongestPauseS = 15, kAnswerS = 2, kRestS = 5;
  void end(TimeS now, std::int64_t length_s) {
    if (now < ended_) heard_at_ = now;  // the clock was set back
    ended_ = now;
    heard_at_ = std::max(heard_at_, now + std::min(length_s, kLongestPauseS) + kAnswerS);
  }
  TimeS beaten_, ended_, heard_at_;
};

}  // namespace flurm::ctld

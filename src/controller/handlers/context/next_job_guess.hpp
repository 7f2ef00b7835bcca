// handlers/context/next_job_guess.hpp — the number that a submission will get, so that munged can seal its answer while
// the disk writes.
#pragma once
#include <cstdint>

#include "base/types.hpp"

namespace flurm::ctld {

/// Submissions are applied in the order in which they are proposed. Others take numbers too: tasks of arrays,
/// allocations, other controllers. A wrong guess costs munged's time, so after one none is relied on until one was
/// right again.
class NextJobGuess {
 public:
  /// A submission is about to be proposed. `next`: the state's next number.
  JobId begin(std::uint32_t next) {
    if (under_way_ == 0) first_ = next;
    return JobId{first_ + under_way_++};
  }
  /// `given`: 0 where it was refused.
  void end(JobId guessed, JobId given) {
    --under_way_;
    was_right_ = guessed == given;
    if (given.v != 0) first_ = given.v + 1;
  }
  bool was_right() const { return was_right_; }

 private:
  std::uint32_t first_ = 0, under_way_ = 0;  // the guess for the oldest one under way, and how many there are
  bool was_right_ = true;
};

}  // namespace flurm::ctld

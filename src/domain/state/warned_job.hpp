// state/warned_job.hpp — for tests: a job that has had its --signal.
#pragma once
#include "state/world.hpp"

namespace flurm::state::test {

/// Starts a job of one minute with --signal=10@`warn_time`, and lets 40 seconds pass.
inline JobId run_until_warned(World& w, std::uint16_t warn_time) {
  SubmitJob submit = w.job(1);
  submit.request.warn_signal = 10;
  submit.request.warn_time = warn_time;
  const JobId id = w.run(std::move(submit)).job;
  w.start(id);
  w.now = w.now + 40;
  w.run(Tick{});
  return id;
}

}  // namespace flurm::state::test

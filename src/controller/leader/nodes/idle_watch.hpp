// leader/nodes/idle_watch.hpp — records why CPUs and GPUs are idle, for `flurm report idle`.
#pragma once
#include "io/timer.hpp"
#include "leader/controller_context.hpp"
#include "leader/nodes/idle_samples.hpp"

namespace flurm::ctld {

/// Samples that are not in the log when it stops leading are lost, and their time shows as unrecorded. Loop thread
/// only.
class IdleWatch {
 public:
  explicit IdleWatch(ControllerContext& context);
  void start();
  void stop();

 private:
  io::Task<> sample();
  bool may_record() const;

  ControllerContext& context_;
  io::Timer timer_;
  std::uint64_t starts_and_stops_ = 0;
  IdleSamples samples_;
};

}  // namespace flurm::ctld

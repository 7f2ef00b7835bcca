// noded/context/node_devices.hpp — device readings and clock frequencies follow the steps that run.
#pragma once
#include <map>
#include <memory>

#include "noded/resources/clock_setter.hpp"
#include "noded/resources/device_monitor.hpp"
#include "noded/supervisors/step_link.hpp"

namespace flurm::noded {

struct NodeSetup;

/// Loop thread only.
class NodeDevices {
 public:
  NodeDevices(io::Loop& loop, io::ChildWatch& children, const NodeSetup& setup)
      : setup_(setup),
        gpus_(loop, children),
        ipmi_(loop, children),
        cpu_clocks_(loop, children),
        gpu_clocks_(loop, children) {}

  /// Once the running steps have been found: nothing is reset before.
  void start();
  /// After a change of the configuration.
  void update();

  /// Sets the clocks of a step that is about to start. Waits half of MessageTimeout at most, and puts any problem into
  /// the plan's opening.
  io::Task<void> prepare(exec::StepLaunch& plan);
  /// A step has started, been found, been suspended or resumed, or ended.
  void follow(const StepLink& link);
  /// For a step whose launch has failed.
  void release(std::uint64_t sequence);

 private:
  struct Step {
    exec::StepDevices devices;
    bool suspended = false;
  };
  exec::DeviceRequest request(exec::DeviceTask task, const std::string& driver, const char* file) const;

  const NodeSetup& setup_;
  DeviceMonitor gpus_, ipmi_;
  ClockSetter cpu_clocks_, gpu_clocks_;
  std::map<std::uint64_t, Step> steps_;  ///< by sequence; only those that sample GPUs or set clocks
  std::uint64_t last_sequence_ = 0;
  bool started_ = false;
};

}  // namespace flurm::noded

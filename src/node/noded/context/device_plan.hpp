// noded/context/device_plan.hpp — a step's GPUs, clock frequencies and IMEX channel.
#pragma once
#include <span>
#include <string_view>

#include "exec/step_launch.hpp"
#include "noded/resources/gres_environment.hpp"

namespace flurm::noded {

struct NodeSetup;

/// --cpu-freq and --gpu-freq, as in a launch request.
struct FrequencyRequest {
  std::uint32_t cpu_min = kNoVal32, cpu_max = kNoVal32, governor = kNoVal32;
  std::string_view tres;
};

/// What cannot be done becomes a warning in the plan's opening.
void plan_devices(exec::StepLaunch& plan, const wire::Cred& cred, std::span<const GresHeld> held,
                  const FrequencyRequest& frequencies, const NodeSetup& setup);

}  // namespace flurm::noded

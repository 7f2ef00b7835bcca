// noded/launch_spec/profile_plan.hpp — --profile and --acctg-freq: which series of a step are sampled, and how often.
#pragma once
#include "noded/launch_spec/step_plan.hpp"

namespace flurm::noded {

/// Needs the plan's user and sample interval. Returns a warning for each series that the user named in vain.
std::vector<std::string> plan_profile(exec::StepLaunch& plan, const StepSettings& settings, const conf::Config& config,
                                      std::string_view frequencies, std::uint32_t requested);

}  // namespace flurm::noded

// noded/launch_spec/step_names.hpp — LaunchParameters=enable_nss_slurm: the names that a step's supervisor answers for.
#pragma once
#include <optional>

#include "conf/config.hpp"
#include "exec/step_launch.hpp"
#include "wire/cred.hpp"

namespace flurm::noded {

/// The user and his groups as the credential has them; the nodes whose address it gives, and those whose NodeAddr is a
/// number. No name service is asked. Nothing where the option is not set, or the controller did not know the user.
std::optional<exec::StepNames> step_names(const wire::Cred& cred, const conf::Config& config);

}  // namespace flurm::noded

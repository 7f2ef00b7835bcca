// stepd/names.hpp — what a supervisor tells nss_slurm, `scontrol getent` and `scontrol gethost`: the step's user, his
// groups, and where nodes are. Source: slurm 22.05 and 26.05 src/slurmd/slurmstepd/req.c.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "exec/slurm_socket.hpp"
#include "exec/step_launch.hpp"

namespace flurm::stepd {

/// The answer to SlurmRequest::user, group or host, whose arguments `in` holds; it counts if `in` is whole afterwards.
/// Without launch.names nothing is found. `of_step`: whether the caller is a process of the step; that costs more than
/// all else, and every look-up on the machine comes here, so it is asked last.
std::string look_up_name(exec::SlurmRequest question, exec::ValueReader& in, std::uint16_t version,
                         const exec::StepLaunch& launch, const std::function<bool()>& of_step);

}  // namespace flurm::stepd

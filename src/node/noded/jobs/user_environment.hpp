// noded/jobs/user_environment.hpp — the environment of a user's login shell, for sbatch --get-user-env and --export=NONE.
#pragma once
#include <string>
#include <vector>

#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Runs the user's login shell in a helper of the job, and reads what it exports. DISPLAY, ENVIRONMENT and HOSTNAME are
/// left out. Errors: timed_out, node_setup_environment, corrupt (too much output), and those of the helper.
io::Task<Result<std::vector<std::string>>> user_environment(NodeContext& node, std::uint32_t job_id, exec::Identity user);

/// The entries between the two marks in the shell's output, which may hold whatever profile files print around them.
Result<std::vector<std::string>> parse_user_environment(std::string_view output);

}  // namespace flurm::noded

// exec/step_check.hpp — the self-test with which flurmnd finds out whether flurmstepd can run at all.
#pragma once
#include <string_view>

namespace flurm::exec {

/// `flurmstepd --check [CGROUP...]` enters the cgroups, starts a process and exits with 0. Else it prints the error.
inline constexpr std::string_view kCheckOption = "--check";
/// What it prints on success, followed by "OLDEST to NEWEST".
inline constexpr std::string_view kCheckPassed = "step protocols ";

}  // namespace flurm::exec

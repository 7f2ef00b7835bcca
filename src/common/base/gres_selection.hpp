// base/gres_selection.hpp — flags that control the choice of generic resources (slurm 26.05 slurm/slurm.h).
#pragma once
#include <cstdint>

namespace flurm {

/// Of SelectTypeParameters, beside cr_bit. Clients turn the first two into flags of the job.
namespace gres_select {
inline constexpr std::uint16_t enforce_binding = 1U << 6, one_task_per_sharing = 1U << 7, least_loaded = 1U << 10,
                               multiple_sharing = 1U << 15;
}

/// Of a job's flags: --gres-flags=one-task-per-sharing.
inline constexpr std::uint64_t kGresOneTaskPerSharing = std::uint64_t{1} << 38;
/// Of a task launch's flags: --gres-flags=allow-task-sharing.
inline constexpr std::uint32_t kLaunchAllowTaskSharing = 1U << 9;

}  // namespace flurm

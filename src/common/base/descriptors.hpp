// base/descriptors.hpp — close_range(), also where the kernel or a container's profile lacks it.
//
// Both functions make only system calls, so the child of a process with threads may call them.
#pragma once

namespace flurm {

/// Closes the descriptors from `first` to `last`. False, with errno, if they could not be listed.
bool close_descriptors(unsigned first, unsigned last = ~0U);

/// The same for the next exec, from `first` up.
bool close_descriptors_on_exec(unsigned first);

}  // namespace flurm

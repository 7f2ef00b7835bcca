// ctld/control_audit.hpp — audits the commands of `flurm`: all of them, unless they are listed here as queries.
#pragma once
#include "ctld/control.hpp"
#include "ctld/core.hpp"

namespace flurm::ctld {

/// A command whose handler records nothing gets a record with its path and arguments. `core` must outlive `control`.
void audit_commands(Control& control, Core& core);

}  // namespace flurm::ctld

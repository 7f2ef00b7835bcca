// ctld/federation_routes.hpp — POST /api/v1/federation/...
#pragma once
#include "ctld/control.hpp"
#include "ctld/core.hpp"

namespace flurm::ctld {

void add_federation_routes(Control& control, Core& core);

}  // namespace flurm::ctld

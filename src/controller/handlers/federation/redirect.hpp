// handlers/federation/redirect.hpp — sends a client to the cluster that is responsible for a job.
#pragma once
#include <optional>

#include "handlers/context/controller.hpp"

namespace flurm::ctld {

/// Nothing if this cluster handles the request.
std::optional<Answer> redirect(Controller& c, const Call& call);

}  // namespace flurm::ctld

// http_api/job_orders.hpp — cancel, hold and release, as if scancel or scontrol had sent them in the viewer's name.
#pragma once
#include "http_api/viewer.hpp"

namespace flurm::api {

/// `order`: one of the three words. `jobs`: as those programs take it. Returns Slurm's code.
io::Task<Errc> order_jobs(ctld::Controller& controller, Viewer viewer, std::string peer, std::string order,
                          std::string jobs);

}  // namespace flurm::api

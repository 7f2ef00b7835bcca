// http_api/retry_update.hpp — changes the #FLURM options of a job that has been submitted.
#pragma once
#include "http_api/asked.hpp"

namespace flurm::api {

/// The body has the options without their dashes, such as {"retry": 2, "retry-on": "node"}.
io::Task<http::Response> change_retry_options(ctld::Controller& controller, const Asked& asked);

}  // namespace flurm::api

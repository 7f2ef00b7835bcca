// http_api/rerun_options.hpp — the options of `flurm rerun`, as the body of its request has them.
#pragma once
#include "base/result.hpp"
#include "http_api/arguments.hpp"
#include "recovery/rerun.hpp"

namespace flurm::api {

/// Errors: einval, with the option and what it allows.
Result<recovery::RerunOptions> rerun_options(const Arguments& arguments);

}  // namespace flurm::api

// admission/job_options.hpp — options of a submission that depend on the configuration, or that FLURM does not
// implement.
#pragma once
#include "conf/config.hpp"
#include "model/partition.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// Errors: einval (not implemented, and ignoring it would give a wrong result), invalid_acct_freq, ports_invalid,
/// preemption_required.
Result<void> check_job_options(const wire::JobDesc& desc, const model::JobRequest& request, const conf::Config& config,
                               const model::Settings& settings);

/// A warning for the user about options that have no effect; empty if there are none.
std::string ignored_options_warning(const wire::JobDesc& desc, const conf::Config& config);

}  // namespace flurm::ctld

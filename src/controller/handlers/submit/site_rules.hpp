// handlers/submit/site_rules.hpp — JobSubmitPlugins: what the site has to say of jobs that are submitted or changed.
#pragma once
#include <memory>
#include <string>

#include "admission/admission.hpp"
#include "handlers/context/controller.hpp"
#include "jobsubmit/judges.hpp"
#include "model/job.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// Has the plugins look at the description, which they may change, in the order in which the site names them.
/// `changed`: the job that is to be changed; null: it is a new one. Gives what they have to say to the user. Errors:
/// what a plugin refuses with, and its words; error where the script cannot be asked. `desc` and what `changed` is part
/// of must live until then. `is_trial`: the job will not be submitted.
io::Task<Result<std::string>> consult_site(Controller& c, std::uint32_t uid, const Owner& owner, wire::JobDesc& desc,
                                           const model::Job* changed, std::uint32_t het_offset = kNoVal32,
                                           bool is_trial = false);

}  // namespace flurm::ctld

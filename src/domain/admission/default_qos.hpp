// admission/default_qos.hpp — DefaultQOSList: the QOS of a job that requests none.
#pragma once
#include <string_view>

#include "admission/validate.hpp"

namespace flurm::ctld {

/// If `desc` has no QOS, this sets those of `list` that the job's association, partitions and reservations admit.
/// With none, the association's default applies. Errors: invalid_qos, if there is none and a name is no QOS, since
/// the job might otherwise escape its quota by a typo.
Result<void> apply_default_qos_list(const state::ClusterState& state, std::string_view list, const Submitter& from,
                                    wire::JobDesc& desc);

}  // namespace flurm::ctld

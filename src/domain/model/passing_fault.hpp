// model/passing_fault.hpp — marks the drains that a node's daemon ends by itself.
#pragma once
#include <string_view>

namespace flurm::model {

/// Ends the reason for a fault whose repair the daemon notices.
inline constexpr std::string_view kResumesItself = " (resumes automatically)";

}  // namespace flurm::model

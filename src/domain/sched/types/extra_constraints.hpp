// sched/types/extra_constraints.hpp — SchedulerParameters=extra_constraints: --extra selects nodes by their Extra.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include "base/result.hpp"

namespace flurm::sched {

using NodeExtra = std::map<std::string, std::variant<std::string, double, bool>, std::less<>>;

/// The scalar members of a JSON object; none of an empty text. Errors: invalid_extra.
Result<NodeExtra> parse_node_extra(std::string_view json);

/// Evaluates an expression such as "(a<1&b=true)|c!=x". An empty one is true. Errors, for any node: invalid_extra.
Result<bool> meets_extra_constraints(std::string_view expression, const NodeExtra& node);

}  // namespace flurm::sched

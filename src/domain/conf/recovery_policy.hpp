// conf/recovery_policy.hpp — BadNodes, NodeCheck and IdleGpus of flurm.conf.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "conf/retry_options.hpp"

namespace flurm::conf {

using PolicyMode = RetryRule::Mode;

std::string_view mode_name(PolicyMode mode);

/// "5%" or "3".
struct NodeAmount {
  double value = 0;
  bool is_percent = true;
  bool operator==(const NodeAmount&) const = default;

  /// A percentage above 0 is at least one node.
  std::uint32_t of(std::size_t nodes) const {
    const double count = is_percent && value > 0 ? std::max(1.0, value * static_cast<double>(nodes) / 100) : value;
    return static_cast<std::uint32_t>(count);
  }
};
/// Errors: einval.
Result<NodeAmount> parse_node_amount(std::string_view text);

struct BadNodeRule {
  PolicyMode mode = PolicyMode::report;
  NodeAmount max{5};  ///< in quarantine
  bool operator==(const BadNodeRule&) const = default;
};

struct NodeCheckRule {
  PolicyMode mode = PolicyMode::off;
  std::string program;
  std::string partition;  ///< a comma list; empty: all
  std::string output;     ///< a directory; empty: SlurmdSpoolDir
  std::uint32_t period_s = 7 * 24 * 3600, time_s = 30 * 60;
  NodeAmount max{10};  ///< that are checked, or drained for a check, at a time
  bool reboots = false;
  bool operator==(const NodeCheckRule&) const = default;
};

struct IdleGpuRule {
  PolicyMode mode = PolicyMode::report;
  std::string partition, qos;                 ///< comma lists; empty: any
  std::uint32_t warn_s = 30 * 60, end_s = 0;  ///< of idleness; `end_s` 0: never
  bool requeues = false;
  bool any_gpu = false;  ///< one idle GPU is enough
  bool operator==(const IdleGpuRule&) const = default;
};

struct RecoveryPolicy {
  BadNodeRule bad_nodes;
  NodeCheckRule node_check;
  std::vector<IdleGpuRule> idle_gpus;
  bool operator==(const RecoveryPolicy&) const = default;
};

/// Errors of these: einval.
Result<BadNodeRule> parse_bad_nodes(std::string_view text);
Result<NodeCheckRule> parse_node_check(std::string_view text);
Result<IdleGpuRule> parse_idle_gpus(std::string_view text);

struct PolicyOption {
  std::string_view name;
  std::function<Result<void>(std::string_view value)> set;
};
/// Reads "name=value name=value". Errors: einval, with the name.
Result<void> read_policy_options(std::string_view text, const std::vector<PolicyOption>& options);

/// An option that stores the result of `parse` in `field`, which must outlive it.
template <class Field, class Parse>
PolicyOption policy_option(std::string_view name, Field& field, Parse parse) {
  return {name, [&field, parse](std::string_view value) -> Result<void> {
            FLURM_TRY(auto parsed, parse(value));
            field = static_cast<Field>(std::move(parsed));
            return {};
          }};
}

}  // namespace flurm::conf

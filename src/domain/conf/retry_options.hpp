// conf/retry_options.hpp — the options of #FLURM lines, of their variables, and of RetryDefault and RetryMax.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "model/attempt.hpp"
#include "model/task_set.hpp"

namespace flurm::conf {

struct RetryOptions {
  std::optional<std::uint16_t> count;
  std::optional<std::uint8_t> on;  ///< model::retry_on
  std::optional<std::uint16_t> memory_percent, time_percent;
  std::optional<std::uint32_t> stall_timeout_s;
  std::optional<std::string> stall_file;
  std::optional<std::string> exit_codes;  ///< as the text of a model::TaskSet
  std::optional<std::uint32_t> delay_s;
  std::optional<std::uint16_t> continuations;
  bool operator==(const RetryOptions&) const = default;

  bool empty() const { return *this == RetryOptions(); }
  /// Takes from `other` what is not set here.
  void complete_with(const RetryOptions& other);
};

/// "1.5x" gives 150. Errors: einval.
Result<std::uint16_t> parse_factor_percent(std::string_view value);
/// "75,130-143". Errors: einval.
Result<model::TaskSet> parse_exit_codes(std::string_view value);

/// Reads the #FLURM lines before the script's first command. Errors: einval, with the line and what is wrong.
Result<RetryOptions> read_retry_directives(std::string_view script);

/// The words of `flurm update`, such as "--retry=2". Errors: einval.
Result<RetryOptions> read_retry_arguments(const std::vector<std::string>& words);

/// Sets an option if `variable` is "NAME=value" with one of their names, such as FLURM_RETRY_ON. Errors: einval.
Result<void> read_retry_variable(std::string_view variable, RetryOptions& options);

/// One line of flurm.conf.
struct RetryRule {
  enum class Mode : std::uint8_t { off, report, act };
  std::string partition, qos;  ///< empty: any
  Mode mode = Mode::act;
  RetryOptions options;
  bool operator==(const RetryRule&) const = default;
};

struct RetryRules {
  std::vector<RetryRule> defaults, maxima;
  std::uint32_t keep_nodes_s = model::KeptNodes::kDefaultS;  ///< RetryKeepNodesTime
  bool operator==(const RetryRules&) const = default;
};

/// "partition=gpu mode=report --retry=2". Errors: einval.
Result<RetryRule> parse_retry_default(std::string_view text);
Result<RetryRule> parse_retry_maximum(std::string_view text);

/// Quotes group, and an unquoted # starts a comment, as in #SBATCH lines. Errors: einval.
Result<std::vector<std::string>> directive_words(std::string_view text);

}  // namespace flurm::conf

// recovery/options.cpp — see options.hpp.
#include "recovery/options.hpp"

#include <algorithm>

#include "base/words.hpp"

namespace flurm::recovery {
namespace {

using Mode = conf::RetryRule::Mode;

bool rule_covers(const conf::RetryRule& rule, Scope scope) { return covers(rule.partition, rule.qos, scope); }

/// Empty if the options are within the rule's maxima.
std::string excess_over(const conf::RetryOptions& options, const conf::RetryRule& rule) {
  const conf::RetryOptions& most = rule.options;
  const std::string maximum = most.count && options.count > most.count ? fmt::format("--retry={}", *most.count)
                              : most.memory_percent && options.memory_percent > most.memory_percent
                                  ? fmt::format("--retry-mem={:g}x", *most.memory_percent / 100.0)
                              : most.time_percent && options.time_percent > most.time_percent
                                  ? fmt::format("--retry-time={:g}x", *most.time_percent / 100.0)
                                  : "";
  if (maximum.empty()) return "";
  return fmt::format("the maximum{}{} is {}", rule.partition.empty() ? "" : " in partition " + rule.partition,
                     rule.qos.empty() ? "" : " with QOS " + rule.qos, maximum);
}

/// An option that could have no effect is probably a mistake.
Result<void> check_effective(const conf::RetryOptions& own, const conf::RetryOptions& all,
                             const model::JobRequest& request) {
  namespace bit = model::retry_on;
  if (!all.count && (own.on || own.memory_percent || own.time_percent))
    return fail(Errc::einval, "--retry-on, --retry-mem and --retry-time need --retry");
  if (!all.stall_timeout_s && own.stall_file) return fail(Errc::einval, "--stall-file needs --stall-timeout");
  if (own.memory_percent > 100 && !(request.retry_on & bit::oom))
    return fail(Errc::einval, "--retry-mem needs oom in --retry-on");
  if (own.time_percent > 100 && !(request.retry_on & bit::timeout))
    return fail(Errc::einval, "--retry-time needs timeout in --retry-on");
  return {};
}

bool discards_output(const model::JobRequest& request) {
  return request.std_out.str() == "/dev/null" && (request.std_err.empty() || request.std_err.str() == "/dev/null");
}

}  // namespace

bool covers(const std::string& partitions, const std::string& qos, Scope scope) {
  const auto names = [](std::string_view list, const std::string& wanted) {
    const auto is_listed = [&](std::string_view name) { return std::ranges::count(split_names(list), name) != 0; };
    return wanted.empty() || std::ranges::any_of(split_names(wanted), is_listed);
  };
  return names(scope.partitions, partitions) && names(scope.qos, qos);
}

Result<conf::RetryOptions> options_of(const model::JobPayload& payload) {
  conf::RetryOptions options;
  for (const SharedText& variable : payload.environment.texts)
    FLURM_TRY_VOID(conf::read_retry_variable(variable.str(), options));
  FLURM_TRY(const conf::RetryOptions directives, conf::read_retry_directives(payload.script.str()));
  options.complete_with(directives);
  return options;
}

Result<std::string> apply_options(const conf::RetryOptions& own, const conf::RetryRules& rules, Scope scope,
                                  bool may_requeue, model::JobRequest& request) {
  conf::RetryOptions all = own;
  const auto site = std::ranges::find_if(rules.defaults, [&](const auto& rule) { return rule_covers(rule, scope); });
  const bool only_reports = site != rules.defaults.end() && site->mode == Mode::report && own.empty();
  if (site != rules.defaults.end() && (site->mode == Mode::act || only_reports)) all.complete_with(site->options);
  if (!may_requeue && !own.count) all.count.reset();
  if (!all.stall_file && discards_output(request)) {
    if (own.stall_timeout_s > 0U) return fail(Errc::einval, "--stall-timeout needs an output file or --stall-file");
    all.stall_timeout_s.reset();
  }
  if (all.empty()) return "";

  std::string warning;
  for (const conf::RetryRule& rule : rules.maxima) {
    const std::string excess = rule.mode != Mode::off && rule_covers(rule, scope) ? excess_over(own, rule) : "";
    if (!excess.empty() && rule.mode == Mode::act) return fail(Errc::einval, "{}", excess);
    if (!excess.empty()) warning = excess + "; it is not enforced";
  }
  request.recovery_only_reports = only_reports;
  request.retry_count = all.count.value_or(0);
  request.retry_on = all.on.value_or(model::retry_on::all);
  if (!own.on && own.memory_percent > 100) request.retry_on |= model::retry_on::oom;
  if (!own.on && own.time_percent > 100) request.retry_on |= model::retry_on::timeout;
  request.retry_memory_percent = all.memory_percent.value_or(100);
  request.retry_time_percent = all.time_percent.value_or(100);
  request.stall_timeout_s = all.stall_timeout_s.value_or(0);
  request.stall_file = all.stall_file.value_or("");
  limit_to_maxima(rules, scope, request);
  FLURM_TRY_VOID(check_effective(own, all, request));
  return warning;
}

void limit_to_maxima(const conf::RetryRules& rules, Scope scope, model::JobRequest& request) {
  const auto lower = [](std::uint16_t& value, std::optional<std::uint16_t> most) {
    value = std::min(value, most.value_or(value));
  };
  for (const conf::RetryRule& rule : rules.maxima) {
    if (rule.mode != Mode::act || !rule_covers(rule, scope)) continue;
    lower(request.retry_count, rule.options.count);
    lower(request.retry_memory_percent, rule.options.memory_percent);
    lower(request.retry_time_percent, rule.options.time_percent);
  }
}

}  // namespace flurm::recovery

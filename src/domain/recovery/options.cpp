// recovery/options.cpp — see options.hpp.
#include "recovery/options.hpp"

#include <algorithm>
#include <utility>

#include "base/words.hpp"

namespace flurm::recovery {
namespace {

using Mode = conf::RetryRule::Mode;

bool rule_covers(const conf::RetryRule& rule, Scope scope) { return covers(rule.partition, rule.qos, scope); }

/// Empty if the options are within the rule's maxima.
std::string excess_over(const conf::RetryOptions& options, const conf::RetryRule& rule) {
  const conf::RetryOptions& most = rule.options;
  std::string maximum;
  const auto compare = [&](auto member, std::string_view name, bool is_factor) {
    if (!maximum.empty() || !(most.*member) || options.*member <= most.*member) return;
    maximum = is_factor ? fmt::format("{}={:g}x", name, *(most.*member) / 100.0)
                        : fmt::format("{}={}", name, *(most.*member));
  };
  compare(&conf::RetryOptions::count, "--retry", false);
  compare(&conf::RetryOptions::memory_percent, "--retry-mem", true);
  compare(&conf::RetryOptions::time_percent, "--retry-time", true);
  compare(&conf::RetryOptions::continuations, "--continue", false);
  if (maximum.empty()) return "";
  return fmt::format("the maximum{}{} is {}", rule.partition.empty() ? "" : " in partition " + rule.partition,
                     rule.qos.empty() ? "" : " with QOS " + rule.qos, maximum);
}

/// Returns a warning about a maximum that is not enforced, or an empty string.
Result<std::string> check_maxima(const conf::RetryOptions& own, const conf::RetryRules& rules, Scope scope) {
  std::string warning;
  for (const conf::RetryRule& rule : rules.maxima) {
    const std::string excess = rule.mode != Mode::off && rule_covers(rule, scope) ? excess_over(own, rule) : "";
    if (!excess.empty() && rule.mode == Mode::act) return fail(Errc::einval, "{}", excess);
    if (!excess.empty()) warning = excess + "; it is not enforced";
  }
  return warning;
}

/// An option that could have no effect is probably a mistake.
Result<void> check_effective(const conf::RetryOptions& own, const conf::RetryOptions& all,
                             const model::JobRequest& request) {
  namespace bit = model::retry_on;
  if (!all.count && (own.on || own.memory_percent || own.time_percent))
    return fail(Errc::einval, "--retry-on, --retry-mem and --retry-time need --retry");
  if (!all.count && (own.exit_codes || own.delay_s))
    return fail(Errc::einval, "--retry-exit and --retry-delay need --retry");
  if (!all.stall_timeout_s && own.stall_file) return fail(Errc::einval, "--stall-file needs --stall-timeout");
  if (own.memory_percent > 100 && !(request.retry_on & bit::oom))
    return fail(Errc::einval, "--retry-mem needs oom in --retry-on");
  if (own.time_percent > 100 && !(request.retry_on & bit::timeout))
    return fail(Errc::einval, "--retry-time needs timeout in --retry-on");
  if (own.exit_codes && !(request.retry_on & bit::error))
    return fail(Errc::einval, "--retry-exit needs error in --retry-on");
  if (own.continuations > 0 && request.warn_signal != 0 && request.time_limit != 0 && request.time_limit < kNoVal32 &&
      request.warn_time >= std::uint64_t{request.time_limit} * 60)
    return fail(Errc::einval, "with --continue, the time of --signal ({} s) must be shorter than the time limit",
                request.warn_time);
  return {};
}

bool discards_output(const model::JobRequest& request) {
  return request.std_out.str() == "/dev/null" && (request.std_err.empty() || request.std_err.str() == "/dev/null");
}

Result<void> check_watchable(const conf::RetryOptions& own, bool has_stall_file, const model::JobRequest& request) {
  if (has_stall_file || !discards_output(request) || own.stall_timeout_s.value_or(0) == 0) return {};
  return fail(Errc::einval, "--stall-timeout needs an output file or --stall-file");
}

/// An option for one cause adds that cause, unless the same options list the causes.
void add_implied_causes(const conf::RetryOptions& own, model::JobRequest& request) {
  if (own.on) return;
  if (own.memory_percent > 100) request.retry_on |= model::retry_on::oom;
  if (own.time_percent > 100) request.retry_on |= model::retry_on::timeout;
  if (own.exit_codes) request.retry_on |= model::retry_on::error;
}

void store_options(const conf::RetryOptions& options, model::JobRequest& request) {
  const auto store = [](auto& field, const auto& option) {
    if (option) field = *option;
  };
  if (request.retry_on == 0) request.retry_on = model::retry_on::all;
  store(request.retry_count, options.count);
  store(request.retry_on, options.on);
  store(request.retry_exit_codes, options.exit_codes);
  store(request.retry_delay_s, options.delay_s);
  store(request.retry_memory_percent, options.memory_percent);
  store(request.retry_time_percent, options.time_percent);
  store(request.continue_count, options.continuations);
  store(request.stall_timeout_s, options.stall_timeout_s);
  store(request.stall_file, options.stall_file);
}

}  // namespace

bool covers(const std::string& partitions, const std::string& qos, Scope scope) {
  const auto names = [](std::string_view list, const std::string& wanted) {
    const auto is_listed = [&](std::string_view name) { return std::ranges::count(split_names(list), name) != 0; };
    return wanted.empty() || std::ranges::any_of(split_names(wanted), is_listed);
  };
  return names(scope.partitions, partitions) && names(scope.qos, qos);
}

std::string cause_names(std::uint8_t bits) {
  namespace bit = model::retry_on;
  std::string names;
  for (const auto& [cause, name] : {std::pair{bit::node, "node"},
                                    {bit::stall, "stall"},
                                    {bit::oom, "oom"},
                                    {bit::timeout, "timeout"},
                                    {bit::error, "error"}})
    if (bits & cause) names += (names.empty() ? "" : ",") + std::string(name);
  return names;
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
  FLURM_TRY_VOID(check_watchable(own, all.stall_file.has_value(), request));
  if (!all.stall_file && discards_output(request)) all.stall_timeout_s.reset();
  if (all.empty()) return "";

  FLURM_TRY(std::string warning, check_maxima(own, rules, scope));
  request.recovery_only_reports = only_reports;
  store_options(all, request);
  add_implied_causes(own, request);
  limit_to_maxima(rules, scope, request);
  FLURM_TRY_VOID(check_effective(own, all, request));
  return warning;
}

void change_options(const conf::RetryOptions& options, model::JobRequest& request) {
  if (std::exchange(request.recovery_only_reports, false))
    store_options({.count = 0,
                   .on = model::retry_on::all,
                   .memory_percent = 100,
                   .time_percent = 100,
                   .stall_timeout_s = 0,
                   .exit_codes = "",
                   .delay_s = 0},
                  request);
  store_options(options, request);
  add_implied_causes(options, request);
}

Result<std::string> check_change(const conf::RetryOptions& options, const conf::RetryRules& rules, Scope scope,
                                 model::JobRequest request) {
  change_options(options, request);
  conf::RetryOptions all = options;
  if (request.retry_count != 0) all.count = request.retry_count;
  if (request.stall_timeout_s != 0) all.stall_timeout_s = request.stall_timeout_s;
  FLURM_TRY_VOID(check_watchable(options, !request.stall_file.empty(), request));
  FLURM_TRY_VOID(check_effective(options, all, request));
  return check_maxima(options, rules, scope);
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
    lower(request.continue_count, rule.options.continuations);
  }
}

}  // namespace flurm::recovery

// conf/recovery_policy.cpp — see recovery_policy.hpp.
#include "conf/recovery_policy.hpp"

#include <array>

#include "base/types.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"

namespace flurm::conf {
namespace {

constexpr auto kPolicyModes = std::to_array<Word>({{"off", 0}, {"report", 1}, {"act", 2}});

Result<std::uint64_t> parse_policy_mode(std::string_view text) { return parse_word(text, kPolicyModes); }
Result<std::string> as_it_is(std::string_view text) { return std::string(text); }

Result<std::string> parse_absolute_path(std::string_view text) {
  constexpr std::size_t kBytesMax = 4096;
  if (!text.starts_with('/') || text.size() > kBytesMax) return fail(Errc::einval, "not an absolute path");
  return std::string(text);
}

Result<std::uint32_t> parse_policy_time(std::string_view text) {
  FLURM_TRY(const std::uint32_t seconds, parse_time_s(text));
  if (seconds == 0 || seconds > 366 * 24 * 3600)
    return fail(Errc::einval, "'{}' is not allowed; allowed: a time from 0:01 to 366-0", text);
  return seconds;
}

Result<std::uint32_t> parse_time_or_never(std::string_view text) {
  return same_word(text, "never") ? 0 : parse_policy_time(text);
}

/// False for the first word, and true for the second.
auto either(std::string_view no, std::string_view yes) {
  return [words = std::array{Word{no, 0}, Word{yes, 1}}](std::string_view text) { return parse_word(text, words); };
}

}  // namespace

std::string_view mode_name(PolicyMode mode) { return kPolicyModes.at(static_cast<std::size_t>(mode)).name; }

Result<NodeAmount> parse_node_amount(std::string_view text) {
  const bool is_percent = text.ends_with('%');
  const std::string_view number = text.substr(0, text.size() - (is_percent ? 1 : 0));
  const bool is_plain = number.find_first_not_of(is_percent ? "0123456789." : "0123456789") == number.npos;
  const double value = is_plain ? parse_decimal(number).value_or(-1) : -1;
  if (value < 0 || value > (is_percent ? 100 : 1e6))
    return fail(Errc::einval, "'{}' is not allowed; allowed: a number of nodes, or a percentage such as 5%", text);
  return NodeAmount{value, is_percent};
}

Result<void> read_policy_options(std::string_view text, const std::vector<PolicyOption>& options) {
  for (const std::string_view word : split_list(text, " \t")) {
    const std::string name = lower(word.substr(0, word.find('=')));
    const auto option = std::ranges::find(options, name, &PolicyOption::name);
    if (option == options.end()) {
      std::string names;
      for (const PolicyOption& each : options) names += (names.empty() ? "" : ", ") + std::string(each.name);
      return fail(Errc::einval, "unknown option '{}'; the options are {}", name, names);
    }
    if (word.size() <= name.size() + 1) return fail(Errc::einval, "{}: needs a value", name);
    if (const auto set = option->set(word.substr(name.size() + 1)); !set)
      return fail(Errc::einval, "{}: {}", name, set.error().text);
  }
  return {};
}

Result<BadNodeRule> parse_bad_nodes(std::string_view text) {
  BadNodeRule rule;
  FLURM_TRY_VOID(read_policy_options(
      text, {policy_option("mode", rule.mode, parse_policy_mode), policy_option("max", rule.max, parse_node_amount)}));
  return rule;
}

Result<NodeCheckRule> parse_node_check(std::string_view text) {
  NodeCheckRule rule{.mode = PolicyMode::report};
  FLURM_TRY_VOID(read_policy_options(
      text,
      {policy_option("mode", rule.mode, parse_policy_mode), policy_option("program", rule.program, parse_absolute_path),
       policy_option("period", rule.period_s, parse_policy_time), policy_option("time", rule.time_s, parse_policy_time),
       policy_option("partition", rule.partition, as_it_is), policy_option("max", rule.max, parse_node_amount),
       policy_option("reboot", rule.reboots, parse_bool), policy_option("output", rule.output, parse_absolute_path)}));
  if (rule.mode == PolicyMode::off) return rule;
  if (rule.program.empty()) return fail(Errc::einval, "program= is missing");
  if (rule.max.value == 0) return fail(Errc::einval, "max: must not be 0");
  if (rule.period_s < 2 * rule.time_s)
    return fail(Errc::einval, "period must be at least twice time, which is {}", time_text(rule.time_s));
  return rule;
}

Result<IdleGpuRule> parse_idle_gpus(std::string_view text) {
  IdleGpuRule rule;
  FLURM_TRY_VOID(read_policy_options(
      text, {policy_option("mode", rule.mode, parse_policy_mode), policy_option("partition", rule.partition, as_it_is),
             policy_option("qos", rule.qos, as_it_is), policy_option("warn", rule.warn_s, parse_policy_time),
             policy_option("end", rule.end_s, parse_time_or_never),
             policy_option("action", rule.requeues, either("cancel", "requeue")),
             policy_option("gpus", rule.any_gpu, either("all", "any"))}));
  rule.qos = lower(rule.qos);
  if (rule.requeues && rule.end_s == 0) return fail(Errc::einval, "action needs end=");
  if (rule.end_s != 0 && rule.end_s <= rule.warn_s)
    return fail(Errc::einval, "end must be longer than warn, which is {}", time_text(rule.warn_s));
  return rule;
}

}  // namespace flurm::conf

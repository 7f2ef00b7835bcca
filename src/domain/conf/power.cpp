// conf/power.cpp — see power.hpp. Source: slurm 26.05 src/slurmctld/power_save.c.
#include "conf/power.hpp"

#include <algorithm>

#include "base/hostlist.hpp"
#include "conf/values.hpp"

namespace flurm::conf {

const PowerAction* find_power_action(const Config& config, std::string_view name) {
  for (const PowerAction& each : config.power_actions)
    if (same_word(each.name, name)) return &each;
  return nullptr;
}

std::optional<PowerAction> power_action_of(const Config& config, std::string_view value) {
  if (const PowerAction* named = find_power_action(config, value)) return *named;
  if (!value.starts_with('/')) return std::nullopt;
  PowerAction action;
  for (const std::string_view word : split_list(value, " ")) action.argv.emplace_back(word);
  return action;
}

std::optional<PowerAction> reboot_action(const Config& config, std::string_view name) {
  auto action = power_action_of(config, name.empty() ? config.reboot_program : name);
  if (!action || !action->name.empty()) return action;
  if (!name.empty()) return std::nullopt;  // a request names actions, never programs
  action->on_node = !config.slurmctld_params.reboot_from_controller;
  return action;
}

bool has_power_programs(const Config& config) {
  const auto resume = power_action_of(config, config.resume_program);
  return power_action_of(config, config.suspend_program) && resume && !resume->on_node;
}

bool saves_power(const Config& config) {
  const auto has_time = [](const auto& each) { return each.suspend_time < kNoVal32; };
  return has_power_programs(config) && (has_time(config) || std::ranges::any_of(config.partitions, has_time) ||
                                        std::ranges::any_of(config.nodes, has_time));
}

Result<std::vector<KeptNodes>> parse_kept_nodes(std::string_view text) {
  std::vector<KeptNodes> out;
  std::size_t room = kMaxHosts;
  while (!text.empty()) {
    std::size_t end = 0;
    for (bool open = false; end < text.size() && (open || text[end] != ','); ++end)
      open = text[end] == '[' || (open && text[end] != ']');
    const std::string_view part = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const std::size_t colon = part.find(':');
    KeptNodes kept;
    FLURM_TRY(kept.names, expand_hosts(part.substr(0, colon), room));
    room -= kept.names.size();
    if (colon != part.npos) {
      const auto count = parse_number(part.substr(colon + 1), 0, kNoVal32);
      if (!count) return fail(Errc::invalid_node_name, "{}", count.error().text);
      kept.count = static_cast<std::uint32_t>(*count);
    }
    if (!kept.names.empty()) out.push_back(std::move(kept));
  }
  return out;
}

KeptStates parse_kept_states(std::string_view text) {
  static constexpr Word kKept[] = {{"DOWN", 0},
                                   {"CLOUD", node_flag::cloud},
                                   {"DRAIN", node_flag::drain},
                                   {"DYNAMIC_FUTURE", node_flag::dynamic_future},
                                   {"DYNAMIC_NORM", node_flag::dynamic_norm},
                                   {"EXTERNAL", node_flag::external},
                                   {"FAIL", node_flag::fail},
                                   {"INVALID_REG", node_flag::invalid_reg},
                                   {"MAINTENANCE", node_flag::maint},
                                   {"NOT_RESPONDING", node_flag::no_respond},
                                   {"PLANNED", node_flag::planned},
                                   {"RESERVED", node_flag::reserved}};
  KeptStates out;
  for (const std::string_view word : split_list(text)) {
    bool known = false;
    for (const auto& [name, flag] : kKept) {
      known = word.size() > 1 && same_word(name.substr(0, word.size()), word);  // MAINT will do
      if (!known) continue;
      out.down = out.down || flag == 0;
      out.flags |= static_cast<std::uint32_t>(flag);
      break;
    }
    if (!known && out.unknown.empty()) out.unknown = word;
  }
  return out;
}

}  // namespace flurm::conf

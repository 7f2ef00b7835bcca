// conf/plugin_files.cpp — see plugin_files.hpp. Source: helpers.conf(5) and burst_buffer.conf(5) of slurm 26.05.
#include "conf/plugin_files.hpp"

#include <algorithm>
#include <cctype>

#include "base/hostlist.hpp"
#include "conf/values.hpp"

namespace flurm::conf {
namespace {

constexpr std::size_t kHelperFeaturesMax = 4096;
constexpr std::uint32_t kPluginSecondsMax = 24 * 24 * 3600;  // as burst_buffer/lua

Result<void> take_seconds(std::string_view value, std::uint32_t& out) {
  FLURM_TRY(const std::uint64_t seconds, parse_number(value, 0, kNoVal32));
  if (seconds != 0) out = static_cast<std::uint32_t>(std::min<std::uint64_t>(seconds, kPluginSecondsMax));
  return {};
}

bool is_feature_name(std::string_view name) {
  const auto allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.' || c == '='; };
  return std::ranges::all_of(name, allowed) && name.front() != '.' && (name.front() < '0' || name.front() > '9');
}

Result<void> take_features(const Line& line, HelpersConf& conf) {
  HelpersConf::Feature feature;
  std::vector<std::string_view> names;
  for (const auto& [key, value] : line.pairs) {
    if (same_word(key, "Feature")) {
      names = split_list(value);
    } else if (same_word(key, "NodeName")) {
      if (const auto nodes = HostSet::parse(value); !nodes) return fail(nodes.error());
      feature.nodes = value;
    } else if (same_word(key, "Helper")) {
      if (!value.starts_with('/')) return fail(Errc::einval, "Helper must be an absolute path");
      feature.helper = value;
    } else if (same_word(key, "Flags")) {
      if (!same_word(value, "rebootless")) return fail(Errc::einval, "Flags={}; allowed: rebootless", value);
      feature.rebootless = true;
    } else {
      return fail(Errc::einval, "'{}' does not belong on this line; allowed: NodeName, Feature, Helper, Flags", key);
    }
  }
  if (names.empty()) return fail(Errc::einval, "Feature is missing");
  for (const std::string_view name : names) {
    if (!is_feature_name(name))
      return fail(Errc::einval,
                  "'{}' is not a valid feature name; allowed: letters, digits, '_', '.' and '=', not starting with a "
                  "digit or '.'",
                  name);
    if (conf.features.size() == kHelperFeaturesMax)
      return fail(Errc::einval, "more than {} features", kHelperFeaturesMax);
    feature.name = name;
    const auto disagrees = [&](const HelpersConf::Feature& other) {
      return other.name == name && other.nodes == feature.nodes && other.helper != feature.helper;
    };
    if (std::ranges::any_of(conf.features, disagrees))
      return fail(Errc::einval, "{} already has a different Helper on an earlier line", name);
    conf.features.push_back(feature);
  }
  return {};
}

Result<void> take_helpers_line(const Line& line, HelpersConf& conf) {
  const auto& [key, value] = line.pairs.front();
  if (same_word(key, "Feature") || same_word(key, "NodeName")) return take_features(line, conf);
  if (line.pairs.size() > 1) return fail(Errc::einval, "'{}' does not belong on this line", line.pairs[1].key);
  if (same_word(key, "Helper") || same_word(key, "Flags")) return fail(Errc::einval, "belongs on a line with Feature");
  if (same_word(key, "BootTime")) return take_seconds(value, conf.boot_time);
  if (same_word(key, "ExecTime")) return take_seconds(value, conf.exec_time);
  if (same_word(key, "MutuallyExclusive")) {
    conf.exclusive.push_back(value);
  } else if (same_word(key, "AllowUserBoot")) {
    const auto users = split_list(value);
    conf.boot_users.assign(users.begin(), users.end());
  }
  return {};
}

Result<void> take_buffer_key(const Pair& pair, BurstBufferConf& conf) {
  static constexpr Word kFlags[] = {{"DisablePersistent", 0},
                                    {"EmulateCray", 0},
                                    {"EnablePersistent", 0},
                                    {"PrivateData", BurstBufferConf::kPrivateData},
                                    {"TeardownFailure", BurstBufferConf::kTeardownFailure}};
  const auto& [key, value] = pair;
  if (same_word(key, "OtherTimeout")) return take_seconds(value, conf.other_timeout);
  if (same_word(key, "StageInTimeout")) return take_seconds(value, conf.stage_in_timeout);
  if (same_word(key, "StageOutTimeout")) return take_seconds(value, conf.stage_out_timeout);
  if (same_word(key, "ValidateTimeout")) return take_seconds(value, conf.validate_timeout);
  if (same_word(key, "PollInterval")) return take_seconds(value, conf.poll_interval);
  if (same_word(key, "AllowUsers") || same_word(key, "DenyUsers")) {
    std::string& users = same_word(key, "AllowUsers") ? conf.allow_users : conf.deny_users;
    users = value;
    std::ranges::replace(users, ':', ',');
    if (!conf.allow_users.empty() && !conf.deny_users.empty())
      return fail(Errc::einval, "only one of AllowUsers and DenyUsers can be given");
  } else if (same_word(key, "Directive")) {
    if (value.empty()) return fail(Errc::einval, "must not be empty");
    conf.directive = value;
  } else if (same_word(key, "Flags")) {
    FLURM_TRY(const std::uint64_t flags, parse_flags(value, kFlags));
    conf.flags |= static_cast<std::uint32_t>(flags);
  } else if (same_word(key, "PrivateData")) {
    FLURM_TRY(const bool on, parse_bool(value));
    if (on) conf.flags |= BurstBufferConf::kPrivateData;
  }
  return {};
}

}  // namespace

HelpersConf parse_helpers_conf(std::string_view text, const std::string& file, const IncludeText& include,
                               std::vector<Diagnostic>& out) {
  HelpersConf conf;
  for (const Line& line : read_lines(text, file, include, out).lines)
    if (const auto taken = take_helpers_line(line, conf); !taken)
      Report{out, line.file, line.number}.error(line.pairs.front().key, taken.error().text);
  return conf;
}

BurstBufferConf parse_burst_buffer_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                        std::vector<Diagnostic>& out) {
  BurstBufferConf conf;
  for (const Line& line : read_lines(text, file, include, out).lines) {
    const Report report{out, line.file, line.number};
    for (const Pair& pair : line.pairs)
      if (const auto taken = take_buffer_key(pair, conf); !taken) report.error(pair.key, taken.error().text);
  }
  return conf;
}

}  // namespace flurm::conf

// conf/ipmi_conf.cpp — see ipmi_conf.hpp.
#include "conf/ipmi_conf.hpp"

#include <algorithm>

#include "conf/values.hpp"

namespace flurm::conf {
namespace {

Result<std::uint64_t> parse_ipmi_sensor(std::string_view word) {
  if (same_word(word, "DCMI")) return kDcmiSensor;
  if (same_word(word, "DCMI_ENHANCED")) return kEnhancedDcmiSensor;
  while (word.size() > 1 && word.front() == '0') word.remove_prefix(1);  // not octal
  return parse_number(word, 0, 0xffff);
}

/// "Node=16,19;Socket0=16"
Result<std::vector<std::uint32_t>> parse_ipmi_sensors(std::string_view text, const Report& report) {
  constexpr std::size_t kSensorsMax = 256;
  std::vector<std::uint32_t> sensors;
  for (const std::string_view part : split_list(text, ";")) {
    const std::size_t equals = part.find('=');
    if (equals == std::string_view::npos) return fail(Errc::einval, "'{}' is malformed; allowed: LABEL=ID,ID", part);
    if (!same_word(part.substr(0, equals), "Node")) {
      report.warning("EnergyIPMIPowerSensors", fmt::format("{} is ignored: only the label Node is implemented", part));
      continue;
    }
    for (const std::string_view word : split_list(part.substr(equals + 1))) {
      FLURM_TRY(const std::uint64_t sensor, parse_ipmi_sensor(word));
      if (sensors.size() == kSensorsMax) return fail(Errc::einval, "at most {} sensors are allowed", kSensorsMax);
      sensors.push_back(static_cast<std::uint32_t>(sensor));
    }
  }
  if (sensors.empty() && !text.empty()) return fail(Errc::einval, "the label Node is required");
  return sensors;
}

Result<void> set_ipmi_key(IpmiConf& conf, const Pair& pair, const Report& report) {
  constexpr std::uint64_t kDayS = 86400;
  if (same_word(pair.key, "EnergyIPMIFrequency")) {
    FLURM_TRY(conf.frequency_s, parse_number(pair.value, 1, kDayS));
  } else if (same_word(pair.key, "EnergyIPMITimeout")) {
    FLURM_TRY(conf.timeout_s, parse_number(pair.value, 1, kDayS));
  } else if (same_word(pair.key, "EnergyIPMICalcAdjustment")) {
    FLURM_TRY(conf.calc_adjustment, parse_bool(pair.value));
  } else if (same_word(pair.key, "EnergyIPMIPowerSensors")) {
    FLURM_TRY(conf.sensors, parse_ipmi_sensors(pair.value, report));
  }
  return {};
}

}  // namespace

Result<IpmiConf> parse_ipmi_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                 std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  IpmiConf conf;
  for (const Line& line : read_lines(text, file, include, out).lines) {
    const Report report{out, line.file, line.number};
    for (const Pair& pair : line.pairs)
      if (const auto set = set_ipmi_key(conf, pair, report); !set) report.error(pair.key, set.error().text);
  }
  if (const auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf

// exec/energy_meter.cpp — see energy_meter.hpp.
// Sources: Documentation/power/powercap/powercap.rst of Linux; slurm 22.05
// src/plugins/acct_gather_energy/{rapl,pm_counters}.
#include "exec/energy_meter.hpp"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <system_error>

#include "exec/fd.hpp"
#include "fmt/format.h"

namespace flurm::exec {
namespace {

constexpr std::uint64_t kJouleUj = 1'000'000;
/// Two readings closer together say little about power.
constexpr std::uint64_t kPowerMs = 1000;

/// The number that the file begins with.
std::optional<std::uint64_t> number_in(const std::string& file) {
  const std::string text = read_small_file(file);
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{}) return std::nullopt;
  return value;
}

/// A package, or the memory that belongs to one: what Slurm's plugin counts. Cores are part of their package.
bool counts(const std::string& zone, std::string_view name) {
  if (!zone.starts_with("intel-rapl:")) return false;
  const bool within = std::ranges::count(zone, ':') > 1;
  return within ? name.starts_with("dram") : name.starts_with("package");
}

}  // namespace

EnergyMeter::EnergyMeter(std::string_view types, std::uint64_t now_ms, const std::string& sysfs)
    : began_ms_(now_ms), power_since_ms_(now_ms) {
  while (!types.empty()) {
    const std::size_t comma = std::min(types.find(','), types.size());
    std::string_view type = types.substr(0, comma);
    types.remove_prefix(std::min(comma + 1, types.size()));
    type.remove_prefix(type.rfind('/') + 1);  // acct_gather_energy/
    if (type.empty() || type == "none") continue;
    const std::size_t before = counters_.size();
    if (type == "rapl") {
      add_rapl(sysfs);
    } else if (type == "pm_counters") {
      add_pm_counters(sysfs);
    } else {
      trouble_ += fmt::format("{}{} is not implemented", trouble_.empty() ? "" : "; ", type);
      continue;
    }
    if (counters_.size() == before)
      trouble_ += fmt::format("{}the counters of {} cannot be read", trouble_.empty() ? "" : "; ", type);
  }
  if (counters_.empty() && !trouble_.empty()) {
    use_.joules = kNoVal64;
    use_.watts = kNoVal32;
  }
  for (const Counter& counter : counters_) use_.base_joules += counter.last_uj / kJouleUj;
  if (!power_file_.empty()) read(now_ms);
}

bool EnergyMeter::add(Counter counter) {
  const auto now = number_in(counter.file);
  if (!now) return false;
  counter.last_uj = *now * counter.unit_uj;
  counters_.push_back(std::move(counter));
  return true;
}

void EnergyMeter::add_rapl(const std::string& sysfs) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(sysfs + "/class/powercap", error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string zone = entry->path().string();
    if (!counts(entry->path().filename().string(), read_small_file(zone + "/name"))) continue;
    add({.file = zone + "/energy_uj", .range_uj = number_in(zone + "/max_energy_range_uj").value_or(0)});
  }
}

void EnergyMeter::add_pm_counters(const std::string& sysfs) {
  const std::string folder = sysfs + "/cray/pm_counters";
  if (add({.file = folder + "/energy", .unit_uj = kJouleUj})) power_file_ = folder + "/power";
}

const EnergyUse& EnergyMeter::read(std::uint64_t now_ms) {
  if (counters_.empty()) return use_;
  for (Counter& counter : counters_) {
    const auto value = number_in(counter.file);
    if (!value) continue;
    const std::uint64_t now_uj = *value * counter.unit_uj;
    const bool began_again = now_uj < counter.last_uj;
    used_uj_ += now_uj - (began_again ? 0 : counter.last_uj);
    if (began_again) used_uj_ += counter.range_uj - std::min(counter.range_uj, counter.last_uj);
    counter.last_uj = now_uj;
  }
  use_.joules = used_uj_ / kJouleUj;
  const auto power = [](std::uint64_t uj, std::uint64_t ms) { return static_cast<std::uint32_t>(uj / ms / 1000); };
  if (now_ms > began_ms_) use_.mean_watts = power(used_uj_, now_ms - began_ms_);
  if (!power_file_.empty()) {
    use_.watts = static_cast<std::uint32_t>(number_in(power_file_).value_or(0));
  } else if (now_ms >= power_since_ms_ + kPowerMs) {
    use_.watts = power(used_uj_ - power_since_uj_, now_ms - power_since_ms_);
    power_since_ms_ = now_ms;
    power_since_uj_ = used_uj_;
  }
  return use_;
}

}  // namespace flurm::exec

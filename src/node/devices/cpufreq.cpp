// devices/cpufreq.cpp — --cpu-freq. Source: Documentation/admin-guide/pm/cpufreq.rst of Linux.
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <sstream>

#include "devices/driver.hpp"
#include "exec/fd.hpp"

namespace flurm::devices {
namespace {

/// A clock is the directory of a policy.
class CpuFreq final : public Driver {
 public:
  std::string clock_of(const std::string& cpu) override {
    std::error_code error;
    return std::filesystem::weakly_canonical(fmt::format("/sys/devices/system/cpu/{}/cpufreq", cpu), error);
  }

  exec::ClockSetting save_clocks(const std::string& policy) override {
    return {.min_khz = number(policy + "/scaling_min_freq"),
            .max_khz = number(policy + "/scaling_max_freq"),
            .fixed_khz = number(policy + "/scaling_setspeed"),
            .governor = first_line(policy + "/scaling_governor")};
  }

  Result<exec::ClockSetting> set_clocks(const std::string& policy, const exec::ClockSetting& requested,
                                        const exec::ClockSetting& saved) override {
    exec::ClockSetting set;
    const bool is_fixed = requested.fixed_khz != 0;
    if (is_fixed || requested.max_khz != 0) {
      const auto available = frequencies(policy, saved.min_khz, saved.max_khz);
      FLURM_TRY(set.min_khz, pick_frequency(is_fixed ? requested.fixed_khz : requested.min_khz, available, false));
      FLURM_TRY(set.max_khz, pick_frequency(is_fixed ? requested.fixed_khz : requested.max_khz, available, false));
      if (set.min_khz > set.max_khz) std::swap(set.min_khz, set.max_khz);
    }
    if (std::ranges::count(words<std::string>(policy + "/scaling_available_governors"), requested.governor) != 0)
      set.governor = requested.governor;
    if (is_fixed && set.governor == "userspace") set.fixed_khz = set.max_khz;
    FLURM_TRY_VOID(reset_clocks(policy, set));
    // intel_pstate and amd-pstate have no userspace governor, but equal limits fix the frequency too.
    if (set.governor != requested.governor && !is_fixed)
      return fail(Errc::io, "the governor {} is not available", requested.governor);
    return set;
  }

  Result<void> reset_clocks(const std::string& policy, const exec::ClockSetting& to) override {
    const auto write = [&](const char* name, const auto& value) {
      return exec::write_kernel_file(fmt::format("{}/scaling_{}", policy, name), fmt::format("{}\n", value));
    };
    if (to.max_khz != 0) {  // the minimum must never exceed the maximum
      const bool rises = to.min_khz > number(policy + "/scaling_max_freq");
      if (rises) FLURM_TRY_VOID(write("max_freq", to.max_khz));
      FLURM_TRY_VOID(write("min_freq", to.min_khz));
      if (!rises) FLURM_TRY_VOID(write("max_freq", to.max_khz));
    }
    if (!to.governor.empty()) FLURM_TRY_VOID(write("governor", to.governor));
    if (to.fixed_khz != 0) FLURM_TRY_VOID(write("setspeed", to.fixed_khz));
    return {};
  }

 private:
  template <class Word>
  static std::vector<Word> words(const std::string& path) {
    std::istringstream file(exec::read_small_file(path));
    return {std::istream_iterator<Word>(file), std::istream_iterator<Word>()};
  }

  static std::uint32_t number(const std::string& path) {
    const auto all = words<std::uint32_t>(path);
    return all.empty() ? 0 : all.front();
  }

  /// Without a list from the driver, Slurm divides the range that the administrator allows into 64 values.
  static std::vector<std::uint32_t> frequencies(const std::string& policy, std::uint32_t low, std::uint32_t high) {
    constexpr std::uint32_t kIntervals = 63;
    auto all = words<std::uint32_t>(policy + "/scaling_available_frequencies");
    if (!all.empty() || high == 0 || high < low) return all;
    for (std::uint32_t i = 0; i < kIntervals; ++i) all.push_back(low + (high - low) / kIntervals * i);
    all.push_back(high);
    return all;
  }
};

}  // namespace

std::unique_ptr<Driver> make_cpufreq() { return std::make_unique<CpuFreq>(); }

}  // namespace flurm::devices

// exec/energy_meter.hpp — the energy that this machine uses, from the kernel's counters and the readings of flurmdev.
// Except for GPUs they cover the whole node: as with Slurm, a step is charged what its node used meanwhile.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace flurm::exec {

struct EnergyUse {
  std::uint64_t joules = 0;       ///< since the meter was made; kNoVal64: not known
  std::uint64_t base_joules = 0;  ///< what the counters said then
  std::uint32_t watts = 0;        ///< at the last reading; kNoVal32: not known
  std::uint32_t mean_watts = 0;   ///< from the beginning to the last reading
  bool operator==(const EnergyUse&) const = default;
};

/// For the types gpu and ipmi.
struct EnergyDevices {
  std::string readings_directory;
  std::optional<std::vector<std::string>> gpus;  ///< device files; unset: all
};

class EnergyMeter {
 public:
  /// Begins to count. types: AcctGatherEnergyType; several are added up, and of none nothing is used. now_ms: of a
  /// clock that only goes forward. sysfs: where /sys is.
  EnergyMeter(std::string_view types, std::uint64_t now_ms, const std::string& sysfs = "/sys",
              const EnergyDevices& devices = {});

  bool measures() const { return !counters_.empty() || !monitors_.empty(); }
  /// Why something of the types is not measured; empty: all is.
  const std::string& trouble() const { return trouble_; }

  /// Reads the counters. Those of rapl begin again at zero after some minutes, and a round that nobody saw is missed.
  const EnergyUse& read(std::uint64_t now_ms);
  /// As last read.
  const EnergyUse& use() const { return use_; }

  static constexpr std::uint64_t kPauseMaxMs = 60'000;  ///< between readings that miss no round

 private:
  struct Counter {
    std::string file;
    std::uint64_t unit_uj = 1;   ///< microjoules
    std::uint64_t range_uj = 0;  ///< where it begins again at zero; 0: only with the machine
    std::uint64_t last_uj = 0;
  };
  struct Monitor {
    std::string file;
    std::optional<std::vector<std::string>> only;
    std::map<std::string, std::uint64_t> first_mj, used_mj;  ///< by device
  };
  void read_counters(std::uint64_t now_ms);
  /// Returns the power in mW, if it is known.
  static std::optional<std::uint64_t> read_monitor(Monitor& monitor, std::uint64_t now_ms);
  void add_rapl(const std::string& sysfs);
  void add_pm_counters(const std::string& sysfs);
  bool add(Counter counter);

  std::vector<Counter> counters_;
  std::vector<Monitor> monitors_;
  std::uint32_t counters_watts_ = 0;
  std::string power_file_;  ///< says itself how much it is now
  std::string trouble_;
  std::uint64_t used_uj_ = 0, began_ms_;
  std::uint64_t power_since_ms_, power_since_uj_ = 0;  ///< of the last reading that gave `watts`
  EnergyUse use_;
};

}  // namespace flurm::exec

// conf/ipmi_conf.hpp — the keys of acct_gather.conf for acct_gather_energy/ipmi.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "conf/lines.hpp"

namespace flurm::conf {

/// Beyond the 16 bits of a sensor's record ID.
inline constexpr std::uint32_t kDcmiSensor = 0x10000, kEnhancedDcmiSensor = 0x10001;

struct IpmiConf {
  std::uint32_t frequency_s = 30, timeout_s = 10;
  bool calc_adjustment = false;
  std::vector<std::uint32_t> sensors;  ///< with the label Node; empty: the first that measures watts
};

/// Errors: einval, with details in `out`.
Result<IpmiConf> parse_ipmi_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                 std::vector<Diagnostic>& out);

}  // namespace flurm::conf

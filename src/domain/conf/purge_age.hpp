// conf/purge_age.hpp — the values of Purge*After in slurmdbd.conf.
#pragma once
#include <cstdint>
#include <string_view>

#include "base/result.hpp"

namespace flurm::conf {

/// An age is a count and the bit of its unit. Source: slurm 22.05 slurm/slurmdb.h SLURMDB_PURGE_*.
namespace purge_age {
inline constexpr std::uint32_t kUnits = 0xffff, kHours = 0x10000, kDays = 0x20000, kMonths = 0x40000;
}

/// "12hours", "30d" or "6", which means months. Errors: einval.
Result<std::uint32_t> parse_purge_age(std::string_view text);

}  // namespace flurm::conf

// base/time_zone.hpp — calendar conversions as a value, which pure code takes as an argument.
#pragma once
#include <ctime>

#include "base/types.hpp"

namespace flurm {

struct TimeZone {
  std::tm* (*to_calendar)(const std::time_t*, std::tm*);
  std::time_t (*from_calendar)(std::tm*);

  std::tm split(TimeS time) const {
    const std::time_t seconds = time.v;
    std::tm parts{};
    to_calendar(&seconds, &parts);
    return parts;
  }

  /// Fields may be out of range. Returns -1 for a time that cannot be represented.
  TimeS join(std::tm parts) const {
    parts.tm_isdst = -1;
    return {from_calendar(&parts)};
  }
};

inline constexpr TimeZone kLocalZone{localtime_r, mktime}, kUtcZone{gmtime_r, timegm};

}  // namespace flurm

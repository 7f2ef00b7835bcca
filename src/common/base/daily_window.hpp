// base/daily_window.hpp — a period that repeats every day.
#pragma once

namespace flurm {

/// In minutes after midnight. It may span midnight; equal ends mean the whole day.
struct DailyWindow {
  int begin = 0, end = 0;

  bool contains(int minute) const {
    return begin < end ? begin <= minute && minute < end : begin <= minute || minute < end;
  }
  bool operator==(const DailyWindow&) const = default;
};

}  // namespace flurm

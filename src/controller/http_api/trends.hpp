// http_api/trends.hpp — utilization and waits of the last week. Each controller samples its own state once a minute.
#pragma once
#include "http_api/census.hpp"

namespace flurm::api {

struct TrendSample {
  TimeS time;
  std::uint64_t cpus = 0, cpus_used = 0, gpus = 0, gpus_used = 0, memory_mib = 0, memory_mib_used = 0;
  std::uint64_t running = 0, pending = 0;
  std::uint64_t started = 0, waited_s = 0;  ///< since the cluster began
};
void fields(codec::Archive& ar, TrendSample& m);

TrendSample trend_sample(const State& state, const Census& census, TimeS now);

/// For one thread at a time; blocks on its file.
class Trends {
 public:
  static constexpr std::int64_t kIntervalS = 60, kHoursMax = 168;

  /// A missing or corrupt file gives an empty history.
  explicit Trends(std::string file);
  void add(const TrendSample& sample);
  void save() const;
  /// Means over about 240 periods, the last of which ends with `current`.
  Json points(std::int64_t hours, const TrendSample& current) const;

 private:
  std::string file_;
  std::vector<TrendSample> samples_;
  std::uint64_t added_ = 0;
};

}  // namespace flurm::api

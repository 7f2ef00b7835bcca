// state/accounting/idle_history.hpp — why CPUs and GPUs were idle, by hour. It needs no accounting.
#pragma once
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "state/accounting/goodput.hpp"

namespace flurm::state {

/// What a CPU or GPU is doing. The numbers are stored, so only append.
enum class Occupancy : std::uint8_t {
  allocated,
  // idle
  no_demand,
  limits,
  reservations,
  holds,
  wide_job,
  no_fit,
  scheduling,
  // unavailable
  down,
  drained,
  powered_off,
};

/// The parts add up to the capacity. For a moment, the values are those of one second: counts of CPUs and GPUs.
struct OccupiedTime {
  static constexpr std::size_t kParts = std::to_underlying(Occupancy::powered_off) + 1;
  ResourceTime capacity;
  std::array<ResourceTime, kParts> parts{};

  ResourceTime& operator[](Occupancy part) { return parts[std::to_underlying(part)]; }
  const ResourceTime& operator[](Occupancy part) const { return parts[std::to_underlying(part)]; }
  /// Adds `more`, multiplied by `factor`.
  void add(const OccupiedTime& more, std::int64_t factor = 1);
  bool operator==(const OccupiedTime& other) const;
};

/// What the leader has seen since its last command.
struct IdleSample {
  struct Span {
    TimeS begin, end;
    OccupiedTime each_second;
  };
  std::vector<Span> spans;  ///< oldest first; there may be gaps between them

  /// Prolongs the last span if nothing has changed.
  void add(TimeS begin, TimeS end, const OccupiedTime& each_second);
};

struct IdleHour {
  TimeS begin;
  std::uint32_t recorded_s = 0;  ///< nothing is known about the rest of the hour
  OccupiedTime time;
};

class IdleHistory {
 public:
  static constexpr std::int64_t kHourS = 3600;
  static constexpr std::int64_t kHoursMax = std::int64_t{35} * 24;
  static TimeS hour_of(TimeS time) { return {time.v / kHourS * kHourS}; }

  /// Ignores time that has been counted before, or that lies after `now`.
  void add(const IdleSample& sample, TimeS now);

  /// The period of the record, which may have gaps.
  TimeS since() const { return since_; }
  TimeS until() const { return until_; }
  /// Oldest first, without those of which nothing is known.
  const std::vector<IdleHour>& hours() const { return hours_; }

  friend void fields(codec::Archive& ar, IdleHistory& history);

 private:
  void rewind(TimeS now);
  void add_span(const IdleSample::Span& span, TimeS now);

  TimeS since_, until_;
  std::vector<IdleHour> hours_;
};

void fields(codec::Archive& ar, ResourceTime& time);
void fields(codec::Archive& ar, OccupiedTime& time);
void fields(codec::Archive& ar, IdleSample::Span& span);
void fields(codec::Archive& ar, IdleHour& hour);

}  // namespace flurm::state

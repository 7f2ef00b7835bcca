// state/accounting/idle_history.cpp — see idle_history.hpp.
#include "state/accounting/idle_history.hpp"

#include <algorithm>

#include "codec/archive.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, OccupiedTime& time) {
  std::vector<ResourceTime> parts(time.parts.begin(), time.parts.end());
  ar("capacity", time.capacity);
  ar("parts", parts);
  if (ar.fills()) std::copy_n(parts.begin(), std::min(parts.size(), time.parts.size()), time.parts.begin());
}

void fields(codec::Archive& ar, IdleSample::Span& span) {
  ar("begin", span.begin);
  ar("end", span.end);
  ar("each_second", span.each_second);
}

void fields(codec::Archive& ar, IdleHour& hour) {
  ar("begin", hour.begin);
  ar("recorded_s", hour.recorded_s);
  ar("time", hour.time);
}

void fields(codec::Archive& ar, IdleHistory& history) {
  ar("since", history.since_);
  ar("until", history.until_);
  ar("hours", history.hours_);
}

void OccupiedTime::add(const OccupiedTime& more, std::int64_t factor) {
  capacity += more.capacity.times(factor);
  for (std::size_t i = 0; i < kParts; ++i) parts[i] += more.parts[i].times(factor);
}

bool OccupiedTime::operator==(const OccupiedTime& other) const {
  const auto are_equal = [](ResourceTime a, ResourceTime b) { return a.cpu_s == b.cpu_s && a.gpu_s == b.gpu_s; };
  return are_equal(capacity, other.capacity) && std::ranges::equal(parts, other.parts, are_equal);
}

void IdleSample::add(TimeS begin, TimeS end, const OccupiedTime& each_second) {
  if (!spans.empty() && spans.back().end == begin && spans.back().each_second == each_second)
    spans.back().end = end;
  else
    spans.push_back({begin, end, each_second});
}

void IdleHistory::add(const IdleSample& sample, TimeS now) {
  if (now < until_) rewind(now);
  for (const IdleSample::Span& span : sample.spans) add_span(span, now);
  // By count and not by age, so that a wrong clock cannot erase the record.
  if (std::ssize(hours_) <= kHoursMax) return;
  hours_.erase(hours_.begin(), hours_.end() - kHoursMax);
  since_ = hours_.front().begin;
}

/// The cluster's time was reset. The present hour may contain time that lies ahead, so it is dropped too.
void IdleHistory::rewind(TimeS now) {
  until_ = hour_of(now);
  std::erase_if(hours_, [&](const IdleHour& each) { return each.begin >= until_; });
}

void IdleHistory::add_span(const IdleSample::Span& span, TimeS now) {
  const TimeS end = std::min(span.end, now);
  for (TimeS begin = std::max({span.begin, until_, now - kHoursMax * kHourS}); begin < end; begin = until_) {
    if (hours_.empty()) since_ = begin;
    if (hours_.empty() || hours_.back().begin != hour_of(begin)) hours_.push_back({.begin = hour_of(begin)});
    IdleHour& hour = hours_.back();
    until_ = std::min(end, hour.begin + kHourS);
    hour.recorded_s += static_cast<std::uint32_t>(until_ - begin);
    hour.time.add(span.each_second, until_ - begin);
  }
}

}  // namespace flurm::state

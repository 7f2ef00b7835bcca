// http_api/trends.cpp — see trends.hpp.
#include "http_api/trends.hpp"

#include <span>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "exec/fd.hpp"

namespace flurm::api {
namespace {

constexpr std::uint16_t kTrendsVersion = 1;
constexpr std::size_t kTrendsBytesMax = 8 << 20, kSamplesPerSave = 10;
constexpr std::pair<const char*, std::uint64_t TrendSample::*> kGauges[] = {
    {"cpus", &TrendSample::cpus},
    {"cpus_used", &TrendSample::cpus_used},
    {"gpus", &TrendSample::gpus},
    {"gpus_used", &TrendSample::gpus_used},
    {"memory_mib", &TrendSample::memory_mib},
    {"memory_mib_used", &TrendSample::memory_mib_used},
    {"running", &TrendSample::running},
    {"pending", &TrendSample::pending}};

Json trend_point(const TrendSample& before, std::span<const TrendSample> period) {
  const TrendSample& last = period.back();
  Json point = Json::object().set("time", last.time);
  for (const auto& [name, gauge] : kGauges) {
    double sum = 0;
    for (const TrendSample& each : period) sum += static_cast<double>(each.*gauge);
    point.set(name, std::round(10 * sum / static_cast<double>(period.size())) / 10);
  }
  // The counters fall after a restore.
  const std::uint64_t started =
      last.started > before.started && last.waited_s >= before.waited_s ? last.started - before.started : 0;
  return point.set("started", started)
      .set("mean_wait_seconds",
           started != 0 ? std::optional((last.waited_s - before.waited_s) / started) : std::nullopt);
}

}  // namespace

void fields(codec::Archive& ar, TrendSample& m) {
  ar("time", m.time);
  for (const auto& [name, gauge] : kGauges) ar(name, m.*gauge);
  ar("started", m.started);
  ar("waited_s", m.waited_s);
}

TrendSample trend_sample(const State& state, const Census& census, TimeS now) {
  const auto used = [&](std::int64_t Load::* what) { return static_cast<std::uint64_t>(census.allocated.*what); };
  const auto all = [&](std::int64_t Load::* what) {
    return used(what) + static_cast<std::uint64_t>(census.idle.*what + census.unavailable.*what);
  };
  TrendSample sample{now,
                     all(&Load::cpus),
                     used(&Load::cpus),
                     all(&Load::gpus),
                     used(&Load::gpus),
                     all(&Load::memory_mib),
                     used(&Load::memory_mib),
                     static_cast<std::uint64_t>(census.running),
                     static_cast<std::uint64_t>(census.pending)};
  for (const auto& partition : state.totals.times) {
    sample.started += partition->waited_s.count();
    sample.waited_s += partition->waited_s.sum;
  }
  return sample;
}

Trends::Trends(std::string file) : file_(std::move(file)) {
  const std::string bytes = exec::read_file(file_, kTrendsBytesMax).value_or("");
  if (auto stored = codec::unpack<std::vector<TrendSample>>(bytes, kTrendsVersion)) samples_ = std::move(*stored);
}

void Trends::add(const TrendSample& sample) {
  std::erase_if(samples_, [&](const TrendSample& each) {
    return each.time >= sample.time || each.time < sample.time - kHoursMax * 3600;
  });
  samples_.push_back(sample);
  if (++added_ % kSamplesPerSave == 0) save();
}

void Trends::save() const {
  if (const auto saved = exec::replace_file(file_, codec::pack(samples_, kTrendsVersion), 0600); !saved)
    log(Level::warn, "api.trends_not_saved", {{"error", saved.error().text}});
}

Json Trends::points(std::int64_t hours, const TrendSample& current) const {
  std::vector<TrendSample> recent;
  for (const TrendSample& each : samples_)
    if (each.time >= current.time - hours * 3600 && each.time < current.time) recent.push_back(each);
  recent.push_back(current);
  const std::int64_t period_s = (current.time - recent.front().time) / 240 + 1;
  Json list = Json::list();
  for (std::size_t first = 0, end = 0; first < recent.size(); first = end) {
    while (end < recent.size() && recent[end].time < recent[first].time + period_s) ++end;
    list.add(trend_point(recent[first == 0 ? 0 : first - 1], std::span(recent).subspan(first, end - first)));
  }
  return list;
}

}  // namespace flurm::api

// noded/profile/samples.cpp — see samples.hpp.
#include "noded/profile/samples.hpp"

namespace flurm::noded {
namespace {

/// A counter that fell was reset, or its processes have gone.
std::uint64_t grown(std::uint64_t now, std::uint64_t before) { return now >= before ? now - before : now; }

std::uint64_t gauge_value(const exec::Gauge& gauge) { return gauge.current == kInfinite64 ? 0 : gauge.current; }

exec::ProfileValue count_item(const char* name, std::uint64_t value) {
  return {name, static_cast<double>(value), true};
}
exec::ProfileValue mib_item(const char* name, std::uint64_t bytes) {
  return {name, static_cast<double>(bytes) / (1 << 20)};
}

Traffic traffic_between(const TrafficCounters& before, const TrafficCounters& after) {
  Traffic sum;
  for (const auto& [source, now] : after)
    if (const auto earlier = before.find(source); earlier != before.end())
      for (const auto counter : {&Traffic::count_in, &Traffic::bytes_in, &Traffic::count_out, &Traffic::bytes_out})
        sum.*counter += grown(now.*counter, earlier->second.*counter);
  return sum;
}

}  // namespace

std::vector<exec::ProfileSample> TaskSamples::take(const exec::StepState& state, TimeS now) {
  std::vector<exec::ProfileSample> samples;
  for (const exec::TaskState& task : state.tasks) {
    const auto known = last_.find(task.global_id);
    const bool first = known == last_.end();
    if (!first && known->second.ended) continue;
    if (state.stage == exec::StepStage::starting && task.pid == 0) {  // no process yet; what it uses counts from now
      last_[task.global_id] = {.usage = {}, .at = now, .ended = false};
      continue;
    }
    const exec::StepUsage& usage = task.usage;
    const exec::StepUsage before = first ? usage : known->second.usage;
    const double cpu_s =
        static_cast<double>(grown(usage.user_us + usage.system_us, before.user_us + before.system_us)) / 1e6;
    const std::int64_t passed_s = first ? 0 : now - known->second.at;
    samples.push_back({fmt::format("Tasks/{}", task.global_id),
                       now,
                       {count_item("CPUFrequency", usage.cpu_frequency),
                        {"CPUTime", cpu_s},
                        {"CPUUtilization", passed_s > 0 ? 100.0 * cpu_s / static_cast<double>(passed_s) : 0.0},
                        count_item("GPUMemMB", gauge_value(usage.gpu_memory) >> 20),
                        {"GPUUtilization", static_cast<double>(gauge_value(usage.gpu_utilization))},
                        count_item("RSS", usage.rss_total_bytes / 1024),
                        count_item("VMSize", usage.virtual_total_bytes / 1024),
                        count_item("Pages", usage.major_faults),
                        mib_item("ReadMB", grown(usage.read_bytes, before.read_bytes)),
                        mib_item("WriteMB", grown(usage.written_bytes, before.written_bytes))}});
    last_[task.global_id] = {.usage = usage, .at = now, .ended = task.exited};
  }
  return samples;
}

exec::ProfileSample energy_sample(std::uint32_t watts, TimeS now) {
  return {"Energy", now, {count_item("Power", watts)}};
}

exec::ProfileSample filesystem_sample(const TrafficCounters& before, const TrafficCounters& after, TimeS now) {
  const Traffic traffic = traffic_between(before, after);
  return {"Filesystem",
          now,
          {count_item("Reads", traffic.count_in), mib_item("ReadMB", traffic.bytes_in),
           count_item("Writes", traffic.count_out), mib_item("WriteMB", traffic.bytes_out)}};
}

exec::ProfileSample network_sample(const TrafficCounters& before, const TrafficCounters& after, TimeS now) {
  const Traffic traffic = traffic_between(before, after);
  return {"Network",
          now,
          {count_item("PacketsIn", traffic.count_in), count_item("PacketsOut", traffic.count_out),
           mib_item("InMB", traffic.bytes_in), mib_item("OutMB", traffic.bytes_out)}};
}

}  // namespace flurm::noded

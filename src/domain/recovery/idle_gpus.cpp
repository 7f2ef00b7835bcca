// recovery/idle_gpus.cpp — see idle_gpus.hpp.
#include "recovery/idle_gpus.hpp"

#include <algorithm>

#include "conf/values.hpp"

namespace flurm::recovery {
namespace {

using conf::PolicyMode;

std::string idle_text(std::size_t idle, std::size_t all, std::int64_t seconds) {
  const std::string time = conf::time_text(static_cast<std::uint32_t>(seconds));
  if (all == 1) return fmt::format("Its GPU was idle for {}.", time);
  return fmt::format("{} of its {} GPUs {} idle for {}.", idle, all, idle == 1 ? "was" : "were", time);
}

/// Whether the warning that the job has is the one that the rule would give.
bool was_warned_by(const conf::IdleGpuRule& rule, const model::IdleGpus& record) {
  return record.only_reports == (rule.mode == PolicyMode::report) && (rule.end_s != 0) == bool(record.end_at) &&
         record.requeues == rule.requeues;
}

}  // namespace

const conf::IdleGpuRule* idle_gpu_rule(std::span<const conf::IdleGpuRule> rules, Scope scope) {
  const auto found =
      std::ranges::find_if(rules, [&](const auto& each) { return covers(each.partition, each.qos, scope); });
  return found == rules.end() || found->mode == PolicyMode::off ? nullptr : &*found;
}

std::int64_t gpu_access_s(const model::Job& job, TimeS now) {
  if (!job.state.running() || job.state.has(model::job_flag::configuring)) return 0;
  // The end moves by the time that the job has waited for its nodes to boot.
  const TimeS launch = job.time_limit < kNoVal32 ? job.end_time - std::int64_t{job.time_limit} * 60 : TimeS{};
  return std::max<std::int64_t>(now - std::max({job.start_time, job.suspend_time, launch}), 0);
}

void add_idle_times(const model::NodeShare& share, std::span<const std::uint32_t> of_node,
                    std::vector<std::uint32_t>& idle_s) {
  const std::size_t size = idle_s.size() + model::gpu_count(share);
  for (const model::GresShare& gres : share.gres)
    for (std::size_t device = 0; gres.name == "gpu" && device < std::min(64 * gres.devices.size(), of_node.size());
         ++device)
      if ((gres.devices[device / 64] >> device % 64 & 1) != 0) idle_s.push_back(of_node[device]);
  idle_s.resize(size);
}

std::optional<IdleGpuStep> judge_idle_gpus(const conf::IdleGpuRule* rule, const model::Job& job,
                                           std::span<const std::uint32_t> idle_s, TimeS now) {
  const model::IdleGpus record = job.recovery ? job.recovery->idle_gpus : model::IdleGpus();
  std::int64_t seconds = 0;
  if (rule && !idle_s.empty())
    seconds = std::min<std::int64_t>(rule->any_gpu ? std::ranges::max(idle_s) : std::ranges::min(idle_s),
                                     gpu_access_s(job, now));
  const bool is_idle = rule && seconds >= rule->warn_s;
  if (record.since && (!is_idle || !was_warned_by(*rule, record)))
    return IdleGpuStep{{.earlier_gpu_s = record.gpu_seconds(now), .counted_until = now}};
  if (!is_idle) return std::nullopt;
  const auto count =
      static_cast<std::uint32_t>(std::ranges::count_if(idle_s, [&](auto each) { return each >= seconds; }));
  model::IdleGpus next = record;
  next.evidence = idle_text(count, idle_s.size(), seconds);
  if (record.since) {
    const bool is_over = record.end_at && now >= record.end_at && seconds >= rule->end_s;
    return is_over && !record.only_reports ? std::optional(IdleGpuStep{next, true}) : std::nullopt;
  }
  next.since = std::max(now - seconds, record.counted_until);
  next.count = count;
  next.only_reports = rule->mode == PolicyMode::report;
  next.requeues = rule->requeues;
  if (rule->end_s != 0) next.end_at = now + std::int64_t{rule->end_s - rule->warn_s};
  return IdleGpuStep{next};
}

std::string idle_gpu_warning(const model::IdleGpus& record, TimeS now) {
  if (!record.end_at) return record.evidence;
  if (record.only_reports) return record.evidence + " The site's IdleGpus line is in mode report, so the job goes on.";
  return fmt::format("{} If that continues, the job will be {} in {}.", record.evidence,
                     record.requeues ? "requeued or cancelled" : "cancelled",
                     conf::time_text(static_cast<std::uint32_t>(std::max<std::int64_t>(record.end_at - now, 0))));
}

}  // namespace flurm::recovery

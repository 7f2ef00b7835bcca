// sched/pass/starts.cpp — see starts.hpp.
#include "sched/pass/starts.hpp"

#include <algorithm>

namespace flurm::sched {

void Starts::hold(const QueueEntry& entry, Holding holding) {
  const std::int64_t boot_s = holding.boot_features ? in_.settings().features.boot_time_s : 0;
  const TimeS until = in_.now + boot_s + parts_.run_times.planned_s(entry);
  parts_.quotas.take(entry, holding);
  parts_.capacity.take(holding);
  parts_.licenses.take(entry, holding, until);
  if (parts_.preemption) parts_.preemption->add(holding);
  held_.emplace_back(std::move(holding), until);
}

void Starts::start(const QueueEntry& entry, std::uint32_t task, Holding holding, std::uint32_t minutes) {
  Plan& plan = parts_.decisions.plan();
  const model::Job& job = in_.job_of(entry);
  const LicensePool& pool = parts_.licenses.pool();
  const auto layers = parts_.licenses.layers().needed(entry, holding, pool);
  parts_.decisions.edit(entry.job).has_started_tasks = true;
  if (const std::uint32_t most = in_.time_limit_of(entry); most != job.time_limit) minutes = std::min(minutes, most);
  Placement placement{.job = entry.id,
                      .task = task,
                      .partition = in_.partition_of(entry).name,
                      .shares = {},
                      .whole_node = holding.whole_node,
                      .preferred = holding.preferred,
                      .reservation = in_reservation(entry) ? in_.reservation_of(entry).name : std::string(),
                      .backfilled = plan.backfill.ran,
                      .time_limit = minutes,
                      .boot_features = holding.boot_features ? *holding.boot_features : std::string(),
                      .license_choice = std::string(parts_.licenses.choose(entry, pool).value_or("")),
                      .layer_licenses = model::license_text(layers.value_or(model::Licenses())),
                      .qos = in_.queued(entry).in_each_qos ? entry.qos : 0};
  placement.shares.reserve(holding.shares.size());
  for (const Share& share : holding.shares)
    placement.shares.push_back({in_.cluster.node(share.node).id,
                                share.cpus,
                                share.memory_mib,
                                {share.cores.begin(), share.cores.end()},
                                share.gres});
  std::ranges::sort(placement.shares, {}, &model::NodeShare::node);
  plan.starts.push_back(std::move(placement));
  parts_.avoidance.begin_trials(job, holding);
  hold(entry, std::move(holding));
}

void Starts::preempt_for(const QueueEntry& entry, std::uint32_t task, Preemption::Way way) {
  Decisions& decisions = parts_.decisions;
  parts_.preemption->take(way);
  for (const JobId each : way.jobs)
    decisions.plan().preempted.push_back({each, entry.id, in_.partition_of(entry).name});
  if (way.at_once) return start(entry, task, std::move(way.holding));
  if (way.frees_limit) decisions.edit(entry.job).awaits_limit = true;
  if (!std::exchange(decisions.edit(entry.job).awaits_victims, true)) {
    decisions.set_reason(entry.job, model::JobReason::resources);
    decisions.set_forecast(entry.job, parts_.run_times.forecast_of(entry, way.free_at, way.holding));
  }
  hold(entry, std::move(way.holding));
}

}  // namespace flurm::sched

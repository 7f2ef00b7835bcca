// sched/pass/run_times.cpp — see run_times.hpp.
#include "sched/pass/run_times.hpp"

#include <algorithm>

namespace flurm::sched {

std::int64_t RunTimes::planned_s(const QueueEntry& entry) {
  const model::Job& job = in_.job_of(entry);
  const std::int64_t hard_s = duration_s(in_.time_limit_of(entry), &in_.partition_of(entry));
  // The job that is asked about has to fit as it would in a real pass.
  if (in_.limits.by_predictions && entry.id != in_.limits.focus) return predicted_s(job, hard_s);
  const bool is_predicted = in_.limits.policy.uses_predictions &&
                            !in_.partition_nodes(entry.partition).intersects(firm_nodes_) && !in_.plans_licenses(entry);
  const bool is_soft = in_.settings().time_min_as_soft_limit && job.request->time_min != 0;
  // Reservations go by the hard limit.
  if ((!is_predicted && !is_soft) || capacity_.access_for(entry, *entry.shape).key != 0) return hard_s;
  return is_predicted ? corrected_s(job, hard_s) : std::min(hard_s, std::int64_t{job.request->time_min} * 60);
}

std::int64_t RunTimes::predicted_s(const model::Job& job, std::int64_t limit_s) const {
  const model::RunHistory* history = in_.view.run_history.find(job.request->user_id);
  if (!history || limit_s < 1) return limit_s;
  return std::clamp<std::int64_t>(history->predict_s(job.time_limit).value_or(limit_s), 1, limit_s);
}

double RunTimes::current_coverage(std::uint32_t uid) {
  if (!coverages_) {
    std::map<std::uint32_t, model::RunHistory> histories;
    in_.view.active.for_each([&](std::uint64_t, const auto& job) {
      const model::RunHistory* stored = in_.view.run_history.find(job->request->user_id);
      if (!stored || job->predicted_s == 0 || !job->state.running()) return true;
      model::RunHistory& history = histories.try_emplace(stored->user_id, *stored).first->second;
      history.add_coverage(job->allocation->total_cpus(), static_cast<std::uint32_t>(job->run_time(in_.now)),
                           job->predicted_s, in_.now);
      return true;
    });
    coverages_.emplace();
    for (const auto& [user, history] : histories) coverages_->emplace(user, history.coverage());
  }
  const auto found = coverages_->find(uid);
  return found == coverages_->end() ? 1 : found->second;
}

std::int64_t RunTimes::corrected_s(const model::Job& job, std::int64_t limit_s) {
  const model::RunHistory* own = in_.view.run_history.find(job.request->user_id);
  const model::RunHistory* all = in_.view.run_history.find(model::RunHistory::kAllUsers);
  constexpr double kTolerance = 2;   // Honest users differ, too.
  constexpr double kGrossRatio = 8;  // Beyond it, the time limit is a better guess than any multiple of a short run.
  const double ratio = own && all ? all->coverage() / own->coverage() : 1;
  constexpr double kOverdueRatio = 4;  // Running jobs have lowered the coverage so much that it is no longer known.
  if (own && own->coverage() > kOverdueRatio * current_coverage(own->user_id)) return limit_s;
  const double seconds = std::max(std::max(ratio / kTolerance, 1.0) * static_cast<double>(predicted_s(job, limit_s)),
                                  (1 - kGrossRatio / std::max(ratio, kGrossRatio)) * static_cast<double>(limit_s));
  return static_cast<std::int64_t>(std::min(seconds, static_cast<double>(limit_s)));
}

Forecast RunTimes::forecast_of(const QueueEntry& entry, TimeS start, const Holding& holding) const {
  Forecast forecast{.start = start, .nodes = {}, .partition = in_.partition_of(entry).name, .cpus = 0, .preempted = {}};
  if (!in_.limits.report_starts) return forecast;
  for (const Share& share : holding.shares) forecast.cpus += share.cpus;
  forecast.is_predicted =
      in_.limits.policy.uses_predictions && !in_.partition_nodes(entry.partition).subset_of(firm_nodes_);
  if (holding.shares.size() == 1) {
    forecast.nodes = in_.cluster.node(holding.shares.front().node).name;
    return forecast;
  }
  Bitmap nodes(in_.cluster.size());
  for (const Share& share : holding.shares) nodes.set(share.node);
  forecast.nodes = in_.cluster.hostlist(nodes);
  return forecast;
}

}  // namespace flurm::sched

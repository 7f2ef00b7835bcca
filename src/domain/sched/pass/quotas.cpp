// sched/pass/quotas.cpp — see quotas.hpp.
#include "sched/pass/quotas.hpp"

#include <algorithm>

#include "model/powered_nodes.hpp"

namespace flurm::sched {

Quotas::Quotas(const PassInput& in, acct::Running& running)
    : in_(in), running_(running), accounting_(in.view, in.cluster, running, in.now) {
  if (in.limits.powered_nodes_max == kInfinite32 || !in.view.settings.power.enabled) return;
  powered_ = Bitmap(in.cluster.size());
  for (NodeIndex index = 0; index < in.cluster.size(); ++index)
    if (const model::Node* node = in.view.nodes.find(in.cluster.node(index).id); node && model::is_powered(*node))
      powered_.set(index);
}

bool Quotas::array_may_grow(const model::Job& job) const {
  if (!job.array || job.array->max_running == 0) return true;
  const auto count_in = [&](const auto& tasks) {
    const auto found = tasks.find(job.array->array_job.v);
    return found == tasks.end() ? 0 : found->second;
  };
  return count_in(in_.inventory.running_tasks()) + count_in(tasks_started_) < job.array->max_running;
}

model::JobReason Quotas::after(const QueueEntry& entry, const Holding& holding) {
  const model::JobReason limit = accounting_.after(in_.job_of(entry), entry.partition, holding);
  if (limit != model::JobReason::none || powered_.size() == 0) return limit;
  const auto off = static_cast<std::size_t>(
      std::ranges::count_if(holding.shares, [&](const Share& share) { return !powered_.test(share.node); }));
  return off != 0 && powered_.count() + off > in_.limits.powered_nodes_max ? model::JobReason::max_powered_nodes
                                                                           : limit;
}

void Quotas::take(const QueueEntry& entry, const Holding& holding) {
  const model::Job& job = in_.job_of(entry);
  accounting_.begin(job, entry.partition, holding);
  if (job.array && job.array->max_running != 0) ++tasks_started_[job.array->array_job.v];
  if (powered_.size() != 0)
    for (const Share& share : holding.shares) powered_.set(share.node);
}

}  // namespace flurm::sched

// state/accounting/totals.cpp — see totals.hpp.
#include "state/accounting/totals.hpp"

#include "acct/tres.hpp"
#include "codec/archive.hpp"
#include "state/edit.hpp"
#include "state/format.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

void count_time(ClusterState& state, const std::string& partition, Histogram PartitionTimes::* which,
                std::int64_t seconds) {
  auto& all = state.totals.times;
  auto at = std::ranges::find(all, partition, &PartitionTimes::partition);
  if (at == all.end()) {
    std::erase_if(all, [&](const auto& each) { return !state.partition(each->partition); });
    at = all.insert(all.end(), std::make_shared<const PartitionTimes>(PartitionTimes{partition, {}, {}}));
  }
  auto changed = std::make_shared<PartitionTimes>(**at);
  ((*changed).*which).add(static_cast<std::uint64_t>(std::max<std::int64_t>(seconds, 0)));
  *at = std::move(changed);
}

/// A run that the cluster interrupted says nothing about the user's next job.
template <class Change>
void edit_history(ClusterState& state, std::uint32_t user, Change change) {
  const model::RunHistory* known = state.run_history.find(user);
  auto history = std::make_shared<model::RunHistory>(known ? *known : model::RunHistory{user, {}});
  change(*history);
  state.run_history.set(user, std::move(history));
}

std::uint32_t seconds_run(const ClusterState& state, const model::Job& job) {
  return static_cast<std::uint32_t>(std::max<std::int64_t>(job.run_time(state.now), 0));
}

void record_run_time(ClusterState& state, const model::Job& before, const model::Job& now) {
  using enum model::JobBase;
  const bool is_retried = state.follows(Rule::records_retried_run_times) && now.recovery && now.recovery->is_undecided;
  const model::JobBase end = is_retried ? now.recovery->base : now.state.base;
  if (!state.follows(Rule::keeps_run_times) || !(now.state.ended() || is_retried) || end == node_fail ||
      end == boot_fail || end == preempted)
    return;
  edit_history(state, now.request->user_id,
               [&](model::RunHistory& history) { history.add({now.time_limit, seconds_run(state, before)}); });
}

/// However the run has ended, so that no way of ending it hides an overrun.
void record_coverage(ClusterState& state, const model::Job& job) {
  if (job.predicted_s == 0 || !job.allocation) return;
  for (const std::uint32_t user : {job.request->user_id, model::RunHistory::kAllUsers})
    edit_history(state, user, [&](model::RunHistory& history) {
      history.add_coverage(job.allocation->total_cpus(), seconds_run(state, job), job.predicted_s, state.now);
    });
}

}  // namespace

void fields(codec::Archive& ar, PartitionTimes& times) {
  const auto histogram = [&](const char* counts_name, const char* sum_name, Histogram& one) {
    std::vector<std::uint64_t> counts(one.counts.begin(), one.counts.end());
    ar(counts_name, counts);
    ar(sum_name, one.sum);
    counts.resize(one.counts.size());
    if (ar.fills()) std::ranges::copy(counts, one.counts.begin());
  };
  ar("partition", times.partition);
  histogram("waited", "waited_s", times.waited_s);
  histogram("ran", "ran_s", times.ran_s);
}

void count_in_totals(ClusterState& state, const model::Job* before, const model::Job& now) {
  if (!state.follows(Rule::counts_jobs) || now.state.has(model::job_flag::revoked)) return;
  Totals& totals = state.totals;
  if (!before) {
    const bool split_from_array = now.array && now.array->array_job != now.id;
    if (!split_from_array) totals.submitted += now.pending_count();
    return;
  }
  const auto is_on_nodes = [](const model::Job& job) { return job.state.running() || job.state.suspended(); };
  if (!is_on_nodes(*before) && is_on_nodes(now)) {
    ++totals.started;
    count_time(state, now.partition, &PartitionTimes::waited_s,
               state.now - std::max(now.submit_time, now.eligible_time));
  } else if (is_on_nodes(*before) && !is_on_nodes(now)) {
    count_time(state, before->partition, &PartitionTimes::ran_s, before->run_time(state.now));
    record_run_time(state, *before, now);
    record_coverage(state, *before);
  }
  const auto end = static_cast<std::size_t>(now.state.base);
  if (now.state.ended() && !before->state.ended() && end < totals.ended.size())
    totals.ended[end] += now.pending_count();
}

void count_one(std::vector<std::uint64_t>& counts, std::size_t index) {
  if (counts.size() <= index) counts.resize(index + 1);
  ++counts[index];
}

static void note_gpu_use(model::JobUse& used, const model::TresUsage& tres) {
  if (tres.id == model::kGpuMemoryTres) used.gpu_memory_bytes = std::max(used.gpu_memory_bytes, tres.in.total);
  if (tres.id == model::kGpuUtilizationTres && (used.gpu_percent == kNoVal32 || tres.in.total > used.gpu_percent))
    used.gpu_percent = static_cast<std::uint32_t>(std::min<std::uint64_t>(tres.in.total, kNoVal32 - 1));
}

void note_job_use(ClusterState& state, JobId id, std::uint32_t slot, const model::StepUsage& usage,
                  std::uint32_t nodes) {
  if (!state.follows(Rule::counts_jobs)) return;
  edit_job(state, id, [&](model::Job& job) {
    const std::uint64_t cpu_us = usage.user_us + usage.system_us;
    if (slot == kBatchStep)
      job.used.script_cpu_us = cpu_us;  // not added: the node may report it twice
    else
      job.used.steps_cpu_us += cpu_us;
    for (const model::TresUsage& tres : usage.tres) {
      if (tres.in.total >= kNoVal64) continue;
      if (state.follows(Rule::judges_nodes)) note_gpu_use(job.used, tres);
      if (tres.id != acct::tres_mem) continue;
      const std::uint64_t largest_task = tres.in.max < kNoVal64 ? tres.in.max : 0;
      job.used.node_memory_bytes = std::max({job.used.node_memory_bytes, tres.in.total / nodes, largest_task});
    }
  });
}

}  // namespace flurm::state

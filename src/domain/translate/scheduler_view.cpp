// translate/scheduler_view.cpp — see scheduler_view.hpp.
#include "translate/scheduler_view.hpp"

#include <algorithm>
#include <set>

namespace flurm::ctld {

sched::View scheduler_view(const state::ClusterState& state) {
  sched::View view{.settings = state.settings,
                   .pending = state.pending,
                   .active = state.active,
                   .nodes = state.nodes,
                   .partitions = state.partitions,
                   .reservations = state.reservations,
                   .books = state.books,
                   .assoc_usage = state.assoc_usage,
                   .qos_usage = state.qos_usage,
                   .usage_counted = state.usage_counted,
                   .license_deficits = state.license_deficits,
                   .run_history = state.run_history,
                   .user_failures = state.user_failures,
                   .barred_users = state.barred_users,
                   .keeping = state.keeping,
                   .budgets = state.budgets};
  view.settings.licenses = state.licenses();
  return view;
}

sched::Limits scheduler_limits(const conf::Config& config, const model::BackfillPolicy& policy) {
  const conf::SchedulerOptions& options = config.sched_params;
  return {
      .backfill_jobs_max = options.bf_interval == -1 ? 0 : std::min(options.bf_max_job_test, model::kBackfillPlansMax),
      .powered_nodes_max = config.slurmctld_params.max_powered_nodes,
      .stops_at_limits = options.assoc_limit_stop,
      .options = options,
      .het_priority = options.het_priority(),
      .policy = policy};
}

namespace {

/// Partitions of jobs that complete and ended less than `wait_s` ago.
std::set<std::string_view> partitions_of_completing(const state::ClusterState& state, std::uint16_t wait_s, TimeS now) {
  std::set<std::string_view> names;
  if (wait_s == 0) return names;
  const TimeS recent = now - wait_s;
  state.active.for_each([&](std::uint64_t, const auto& job) {
    if (job->state.completing() && job->end_time >= recent) names.insert(job->partition);
    return true;
  });
  return names;
}

}  // namespace

bool others_complete(const state::ClusterState& state, std::uint16_t wait_s, TimeS now) {
  return !partitions_of_completing(state, wait_s, now).empty();
}

/// Source: slurm 26.05 src/slurmctld/job_scheduler.c job_is_completing(), _foreach_part_reduce_frag().
std::vector<std::string> completing_partitions(const state::ClusterState& state, std::uint16_t wait_s, TimeS now) {
  const std::set<std::string_view> own = partitions_of_completing(state, wait_s, now);
  if (own.empty()) return {};
  std::vector<bool> theirs(state.next_node_id);
  for (const std::string_view name : own)
    if (const model::Partition* partition = state.partition(name))
      for (const model::NodeId id : partition->nodes) theirs[id] = true;
  std::vector<std::string> out;
  for (const auto& partition : state.partitions)
    if (std::ranges::any_of(partition->nodes, [&](model::NodeId id) { return theirs[id]; }))
      out.push_back(partition->name);
  return out;
}

}  // namespace flurm::ctld

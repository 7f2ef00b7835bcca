// replica/trace.cpp — see trace.hpp.
#include "replica/trace.hpp"

#include <algorithm>
#include <map>

#include "base/debug_flags.hpp"
#include "model/dependency.hpp"

namespace flurm::ctld {
namespace {

void trace_allocation(const state::ClusterState& state, const model::Job& job) {
  for (const model::NodeShare& share : job.allocation->shares) {
    const model::Node* node = state.node(share.node);
    if (!node) continue;
    FLURM_TRACE("trace.share", {"job_id", job.id.v}, {"node", node->config.name}, {"cpus", share.cpus},
                {"cores", model::device_list(share.cores)}, {"memory_mib", share.memory_mib});
    for (const model::GresShare& gres : share.gres)
      FLURM_TRACE("trace.gres", {"job_id", job.id.v}, {"node", node->config.name},
                  {"gres", model::gres_share_text(gres)});
  }
}

void trace_job(const state::ClusterState& state, const model::Job& old, const model::Job& job) {
  const std::uint32_t id = job.id.v;
  if (const std::string_view name = model::job_state_name(job.state);
      !old.request || name != model::job_state_name(old.state)) {
    FLURM_TRACE("trace.job", {"job_id", id}, {"state", name}, {"nodes", job.allocation ? job.allocation->nodes : ""},
                {"restarts", job.restart_count});
    if (job.het)
      FLURM_TRACE("trace.component", {"job_id", job.het->leader().v}, {"offset", job.het->offset}, {"state", name});
    if (!job.request->licenses.empty())
      FLURM_TRACE("trace.licenses", {"job_id", id}, {"licenses", job.request->licenses.str()}, {"state", name});
  }
  if (job.allocation && job.allocation != old.allocation) trace_allocation(state, job);
  if (job.accrue_time != old.accrue_time) FLURM_TRACE("trace.accrue", {"job_id", id}, {"since", job.accrue_time.v});
  if (job.priority != old.priority)
    FLURM_TRACE("trace.priority", {"job_id", id}, {"priority", job.priority}, {"before", old.priority});
  if (job.waits_turn != old.waits_turn) FLURM_TRACE("trace.turn", {"job_id", id}, {"waits", job.waits_turn});
  if (job.dependencies != old.dependencies)
    FLURM_TRACE("trace.dependency", {"job_id", id}, {"left", model::dependencies_text(job.dependencies)});
  if (job.state.pending() && !job.sched_nodes.empty() &&
      (job.sched_nodes != old.sched_nodes || job.start_time != old.start_time))
    FLURM_TRACE("trace.planned", {"job_id", id}, {"start", job.start_time.v}, {"minutes", job.time_limit},
                {"nodes", job.sched_nodes.str()});
}

/// Calls `tell(entity, "new" | "changed" | "gone")` for two lists of things with an id.
template <class List, class Tell>
void for_differences(const List& before, const List& after, const Tell& tell) {
  if (before == after) return;
  std::map<std::uint32_t, typename List::value_type> left;
  for (const auto& each : before) left.emplace(each->id, each);
  for (const auto& each : after) {
    const auto old = left.extract(each->id);
    if (!old || *old.mapped() != *each) tell(*each, old ? "changed" : "new");
  }
  for (const auto& [id, each] : left) tell(*each, "gone");
}

}  // namespace

bool traces_changes() {
  static const std::uint64_t tracing = [] {
    std::uint64_t flags = 0;
    for (const DebugFlag& flag : debug_flag_table())
      if (flag.events.contains("trace.")) flags |= std::uint64_t{1} << flag.bit;
    return flags;
  }();
  return (debug_flags() & tracing) != 0;
}

void trace_changes(const state::ClusterState& before, const state::ClusterState& after) {
  static const model::Job kNoJob{};
  PersistentMap<model::Job>::diff(before.jobs, after.jobs, [&](std::uint64_t, const auto& old, const auto& job) {
    if (job) trace_job(after, old ? *old : kNoJob, *job);
  });
  PersistentMap<model::Node>::diff(before.nodes, after.nodes, [](std::uint64_t, const auto& old, const auto& node) {
    if (node &&
        (!old || old->config.features != node->config.features || old->features_active != node->features_active))
      FLURM_TRACE("trace.features", {"node", node->config.name}, {"available", node->config.features},
                  {"active", node->features_active});
  });
  for_differences(before.reservations, after.reservations, [](const model::Reservation& each, const char* is) {
    FLURM_TRACE("trace.reservation", {"name", each.name}, {"is", is}, {"start", each.start.v}, {"end", each.end.v},
                {"nodes", each.nodes.size()});
  });
  for_differences(before.triggers, after.triggers, [](const model::Trigger& each, const char* is) {
    FLURM_TRACE("trace.trigger", {"id", each.id}, {"is", is}, {"uid", each.user_id}, {"program", each.program},
                {"due", each.due.v});
  });
}

}  // namespace flurm::ctld

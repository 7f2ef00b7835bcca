// sim/state_checks.cpp — see state_checks.hpp.
#include "sim/state_checks.hpp"

#include <map>
#include "acct/limit_reason.hpp"
#include "model/dependency.hpp"
#include "model/testing/devices.hpp"
#include "sim/node.hpp"
#include "sim/site_settings.hpp"

namespace flurm::sim {
namespace {

using model::Job;

template <class Record, class Check>
std::string first_violation(const PersistentMap<Record>& records, Check check) {
  std::string found;
  records.for_each([&](std::uint64_t, const auto& record) {
    found = check(*record);
    return found.empty();
  });
  return found;
}

/// A job that is resumed by hand shares its CPUs with those that got them meanwhile, as in Slurm.
bool holds_cpus(const Job& job, model::NodeId node) {
  return !job.suspend_time && (job.state.running() || std::ranges::count(job.completing_nodes, node) != 0);
}

bool is_taken(const state::ClusterState& state, const Job& job, const model::NodeShare& share) {
  const auto holds = [&](JobId id) {
    const Job& other = *state.job(id);
    const model::NodeShare* held = other.allocation->share_on(share.node);
    return id != job.id && held && holds_cpus(other, share.node) && (held->cores.at(0) & share.cores.at(0)) != 0;
  };
  const model::Node& node = *state.node(share.node);
  return std::ranges::any_of(node.jobs, holds) || std::ranges::any_of(node.completing_jobs, holds);
}

std::string check_steps(const state::ClusterState& state) {
  std::map<std::pair<JobId, model::NodeId>, std::uint32_t> cpus;
  return first_violation(state.steps, [&](const model::Step& step) -> std::string {
    const Job* job = state.active.find(step.job.v);
    if (!job) return fmt::format("job {} has a step but no nodes", step.job.v);
    if (!step.counts_cpus()) return {};
    for (const model::StepShare& share : step.placement->shares) {
      const model::NodeShare* own = job->allocation->share_on(share.node);
      const auto used = cpus[{step.job, share.node}] += share.cpus;
      if (own && used > own->cpus) return fmt::format("the steps of job {} exceed its CPUs", step.job.v);
    }
    return {};
  });
}

bool dependency_was_met(const state::ClusterState& state, const Job& job) {
  for (const model::Dependency& each :
       model::parse_dependencies(job.request->dependency).value_or(std::vector<model::Dependency>{})) {
    const Job* other = state.job(each.job);
    if (!other || other->restart_count != 0 || other->state.has(model::job_flag::requeue)) continue;
    if (each.type == model::Dependency::Type::after_any && !other->state.ended()) return false;
    if (each.type == model::Dependency::Type::after_ok && other->state.base != model::JobBase::complete) return false;
  }
  return true;
}

std::string_view why_not_allowed(const state::ClusterState& before, const state::ClusterState& after, const Job& job) {
  if (const Job* old = before.job(job.id); old && old->priority == 0) return "while it was held";
  if (!dependency_was_met(before, job)) return "before its dependency was met";
  for (const JobId id : job.het ? job.het->components : std::vector<JobId>{})
    if (after.job(id)->state.pending()) return "without its other component";
  for (const model::NodeShare& share : job.allocation->shares) {
    if (const model::Node& node = *before.node(share.node); node.base == NodeBase::down || node.has(node_flag::drain))
      return "on a node that is down or drained";
    if (holds_cpus(job, share.node) && is_taken(after, job, share)) return "on the cores of another job";
    for (const auto& reservation : before.reservations)
      if (reservation->active(after.now) && reservation->find(share.node) && job.reservation != reservation->name)
        return "in a reservation of others";
  }
  return {};
}

}  // namespace

std::string check_resources(const state::ClusterState& state) {
  std::map<model::NodeId, std::uint32_t> cpus;
  std::map<JobId, std::uint32_t> tasks;
  model::test::DeviceUse devices;
  unsigned licenses = 0;
  const std::string found = first_violation(state.active, [&](const Job& job) -> std::string {
    if (!job.allocation) return {};
    for (const model::NodeShare& share : job.allocation->shares)
      if ((job.state.suspended() || job.state.running()) && !devices.add(share))
        return fmt::format("job {} has another job's GPU on node {}", job.id.v, share.node);
    // A job forgets its suspension when its nodes have powered up, so then only check_starts() can tell.
    for (const model::NodeShare& share : job.allocation->shares) {
      if (state.settings.power.enabled || !holds_cpus(job, share.node)) continue;
      cpus[share.node] += share.cpus;
      if (cpus[share.node] > kNodeCpus) return fmt::format("job {} oversubscribes node {}", job.id.v, share.node);
    }
    if (!job.state.running()) return {};
    if (!job.licenses().empty() && ++licenses > kLicenseCount)
      return fmt::format("job {} exceeds the licenses", job.id.v);
    if (job.array && job.array->max_running != 0 && ++tasks[job.array->array_job] > job.array->max_running)
      return fmt::format("array {} exceeds its throttle", job.array->array_job.v);
    return {};
  });
  return found.empty() ? check_steps(state) : found;
}

std::string check_starts(const state::ClusterState& before, const state::ClusterState& after) {
  return first_violation(after.active, [&](const Job& job) {
    const std::string_view why =
        before.active.find(job.id.v) || !job.allocation ? "" : why_not_allowed(before, after, job);
    return why.empty() ? "" : fmt::format("job {} started {}", job.id.v, why);
  });
}

std::string check_given_back(const state::ClusterState& state, const std::set<std::uint32_t>& jobs) {
  for (const std::uint32_t id : jobs) {
    const Job* job = state.job(JobId{id});
    if (job && (job->state.base == model::JobBase::failed || job->launch_failures != 0 ||
                job->reason == model::JobReason::max_requeue || job->state_desc.str().starts_with("launch failed")))
      return fmt::format("job {} is held or has failed because of a full spool", id);
  }
  return {};
}

std::string check_drained(const state::ClusterState& state) {
  std::string found = first_violation(state.jobs, [&](const Job& job) -> std::string {
    if (!job.state.finished())
      return fmt::format("job {} is stuck in {} ({}), with {} CPUs, GRES '{}' and flags {:#x}", job.id.v,
                         model::job_state_name(job.state), acct::reason_name(job.reason), job.request->min_cpus,
                         job.request->tres_per_node.str(), job.request->bitflags);
    if (!job.array) return {};
    std::uint32_t tasks = 0;
    for (const Job* record : state.with_array(job.array->array_job)) tasks += record->pending_count();
    return tasks == job.array->task_count
               ? ""
               : fmt::format("array {} has {} of {} tasks", job.array->array_job.v, tasks, job.array->task_count);
  });
  if (found.empty())
    found = first_violation(state.nodes, [](const model::Node& node) {
      return node.cpus_used == 0 && node.jobs.empty() && node.completing_jobs.empty()
                 ? ""
                 : node.config.name + " is still allocated";
    });
  if (found.empty())
    found = first_violation(state.effects, [](const state::Effect& effect) {
      return fmt::format("an effect of kind {} for job {} is still open", effect.action.index(), effect.job.v);
    });
  return found.empty() && !state.reports.empty() ? "accounting records are still queued" : found;
}

}  // namespace flurm::sim

// migrate/copy.cpp — see copy.hpp.
#include "migrate/copy.hpp"

#include <algorithm>
#include <set>

#include "auth/users.hpp"
#include "state/apply.hpp"
#include "translate/info.hpp"

namespace flurm::migrate {
namespace {

/// Of one job, node or partition.
struct Comparison {
  std::vector<std::string>& found;
  std::string what;

  template <class T>
  void field(std::string_view name, const T& slurms, const T& ours) {
    if (slurms != ours)
      found.push_back(fmt::format("{}: {} is '{}' in Slurm, '{}' in the copy", what, name, slurms, ours));
  }
  void missing() { found.push_back(what + ": not in the copy"); }
};

void compare(Comparison& c, const wire::JobInfo& a, const wire::JobInfo& b) {
  const auto state = model::JobState::from_number(a.job_state);
  c.field("state", model::job_state_name(state), model::job_state_name(model::JobState::from_number(b.job_state)));
  c.field("user", a.user_id, b.user_id);
  c.field("name", a.name.value_or(""), b.name.value_or(""));
  c.field("account", a.account, b.account);
  c.field("partition", a.partition, b.partition);
  c.field("array", a.array_job_id.v, b.array_job_id.v);
  c.field("task", a.array_task_id, b.array_task_id);
  c.field("licenses", a.licenses, b.licenses);
  c.field("reservation", a.resv_name, b.resv_name);
  c.field("submit time", a.submit_time.v, b.submit_time.v);
  c.field("time limit", a.time_limit, b.time_limit);
  if (state.pending()) c.field("held", a.priority == 0, b.priority == 0);
  if (!state.running()) return;
  c.field("nodes", a.nodes, b.nodes);
  c.field("CPUs", a.num_cpus, b.num_cpus);
  c.field("start time", a.start_time.v, b.start_time.v);
}

void compare(Comparison& c, const wire::NodeInfo& a, const wire::NodeInfo& b) {
  const auto is_down = [](const wire::NodeInfo& node) {
    return static_cast<NodeBase>(node.node_state & 0xf) == NodeBase::down;
  };
  c.field("CPUs", a.cpus, b.cpus);
  c.field("memory", a.real_memory, b.real_memory);
  if (a.reason == handover::kGivenReason) return;
  c.field("down", is_down(a), is_down(b));
  c.field("drained", (a.node_state & node_flag::drain) != 0, (b.node_state & node_flag::drain) != 0);
  c.field("reason", a.reason, b.reason);
  c.field("allocated CPUs", a.alloc_cpus, b.alloc_cpus);
  c.field("allocated memory", a.alloc_memory, b.alloc_memory);
}

}  // namespace

Result<handover::Import> read_import(const StateFolder& folder, const state::ClusterState& ours,
                                     const conf::Config& config, handover::Part part) {
  if (part != handover::Part::all && folder.is_new()) return handover::Import{};
  FLURM_TRY(const handover::Files files, folder.read(part == handover::Part::all));
  auth::Users users;
  const auto id_of = [&](const std::string& name) {
    const auto user = users.by_name_or_number(name);
    return user ? std::optional(user->uid) : std::nullopt;
  };
  const auto members_of = [&](const std::string& groups) { return users.members_of(groups); };
  return handover::read_slurm(files, ours, config, part, {auth::user_name, id_of, members_of});
}

Result<void> apply_all(state::ClusterState& state, std::vector<state::Command> commands, TimeS now) {
  for (state::Command& command : commands) {
    const state::Reply reply = state::apply(state, {now, std::move(command)});
    if (reply.code != Errc::success) return fail(reply.code, "{}: {}", errc_text(reply.code), reply.text);
  }
  return {};
}

Result<Copy> make_copy(const StateFolder& folder, const state::ClusterState& ours, const conf::Config& config,
                       TimeS now) {
  auto both = std::make_shared<state::ClusterState>(ours);
  both->migration.phase = state::Migration::Phase::adopting;
  FLURM_TRY(handover::Import import, read_import(folder, ours, config, handover::Part::without_scripts));
  import.commands.emplace_back(state::SetMigration{{.revision = ours.migration.revision}});
  FLURM_TRY_VOID(apply_all(*both, std::exchange(import.commands, {}), now));
  return Copy{std::move(both), std::move(import)};
}

std::vector<std::string> differences(const Lists& slurm, const state::ClusterState& copy,
                                     const state::ClusterState& ours) {
  std::vector<std::string> found;
  std::set<JobId> listed;
  for (const wire::JobInfo& each : slurm.jobs.job_array) {
    Comparison c{found, fmt::format("job {}", each.step_id.job_id.v)};
    listed.insert(each.step_id.job_id);
    if (const model::Job* job = copy.job(each.step_id.job_id))
      compare(c, each, ctld::job_info(copy, *job, 0));
    else
      c.missing();
  }
  copy.jobs.for_each([&](std::uint64_t id, const auto& job) {
    if (!job->state.finished() && !listed.contains(job->id) && !ours.job(job->id))
      found.push_back(fmt::format("job {}: not in Slurm", id));
    return true;
  });
  for (const wire::NodeInfo& each : slurm.nodes.node_array) {
    Comparison c{found, "node " + each.name};
    if (const model::Node* node = copy.node(each.name))
      compare(c, each, ctld::node_info(copy, *node));
    else if (!each.name.empty())
      c.missing();
  }
  for (const wire::PartitionInfo& each : slurm.partitions.partition_array) {
    Comparison c{found, "partition " + each.name};
    const model::Partition* partition = copy.partition(each.name);
    if (!partition) {
      c.missing();
      continue;
    }
    c.field("nodes", each.total_nodes, partition->total_nodes);
    c.field("MaxTime", each.max_time, partition->max_time);
    c.field("PriorityTier", each.priority_tier, partition->priority_tier);
    if (std::ranges::count(ours.migration.closed_partitions, each.name) == 0)
      c.field("state", each.state_up, partition->state_up);
  }
  return found;
}

}  // namespace flurm::migrate

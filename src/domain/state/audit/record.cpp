// state/audit/record.cpp — see record.hpp.
#include "state/audit/record.hpp"

#include <algorithm>

#include "base/overloaded.hpp"
#include "state/audit/groups.hpp"
#include "state/audit/objects.hpp"
#include "state/audit/state_changes.hpp"
#include "state/rules.hpp"

namespace flurm::state::audit {
namespace {

bool is_signal(const CancelJobs& command) {
  return command.signal != kSigKill || (command.flags & (kill_flag::steps_only | kill_flag::job_batch)) != 0;
}

const char* sign_in_action(ChangeSignIns::Action action) {
  using enum ChangeSignIns::Action;
  return action == add_link ? "user.create_link" : action == use_link ? "user.sign_in" : "user.sign_out";
}

std::string action_of(const Command& command) {
  const char* action = std::visit(
      Overloaded{[](const CancelJobs& c) { return is_signal(c) ? "job.signal" : "job.cancel"; },
                 [](const UpdateJobs& c) {
                   return c.priority == 0U ? "job.hold" : c.priority == kInfinite32 ? "job.release" : "job.update";
                 },
                 [](const RequeueJobs&) { return "job.requeue"; },
                 [](const SetRetryOptions&) { return "job.update"; },
                 [](const RerunJobs&) { return "job.rerun"; },
                 [](const SuspendJobs& c) { return c.resume ? "job.resume" : "job.suspend"; },
                 [](const TopJobs&) { return "job.top"; },
                 [](const RemoveSiblingJob&) { return "job.cancel_sibling"; },
                 [](const ReleaseJobLock&) { return "job.release_lock"; },
                 [](const SignalStep&) { return "step.signal"; },
                 [](const UpdateStep&) { return "step.update"; },
                 [](const UpdateNodes&) { return "node.update"; },
                 [](const RebootNodes&) { return "node.reboot"; },
                 [](const UpdateGpus& c) { return c.drains ? "gpu.drain" : "gpu.resume"; },
                 [](const RequestNodeCheck&) { return "node.check"; },
                 [](const AddNodes&) { return "node.create"; },
                 [](const RemoveNode&) { return "node.delete"; },
                 [](const PutPartition& c) { return c.create ? "partition.create" : "partition.update"; },
                 [](const DeletePartition&) { return "partition.delete"; },
                 [](const PutReservation& c) { return c.replaces == 0 ? "reservation.create" : "reservation.update"; },
                 [](const DeleteReservation&) { return "reservation.delete"; },
                 [](const ChangeBudgets&) { return "budget.update"; },
                 [](const SetTriggers&) { return "trigger.create"; },
                 [](const ClearTriggers&) { return "trigger.delete"; },
                 [](const UpdateCrontab&) { return "crontab.update"; },
                 [](const ChangeSignIns& c) { return sign_in_action(c.action); },
                 [](const Configure&) { return "cluster.reconfigure"; },
                 [](const SetDrain& c) { return c.on ? "cluster.drain" : "cluster.resume"; },
                 [](const SetDampening&) { return "cluster.update"; },
                 [](const SetPowerExceptions&) { return "cluster.update"; },
                 [](const SetRouting&) { return "federation.routing"; },
                 [](const auto&) -> const char* { return nullptr; }},
      static_cast<const CommandKinds&>(command));
  return std::string(action ? action : command_name(command));
}

/// Names the objects of a command that leaves no trace in them, such as a signal.
class Targets {
 public:
  Targets(const ClusterState& state, const Reply& reply, std::vector<Item>& items)
      : state_(state), reply_(reply), items_(items) {}

  void operator()(const CancelJobs& c) {
    if (is_signal(c))
      add_results({signal_change(c.signal)});
    else if (items_.empty())
      add_results({});
  }
  void operator()(const SignalStep& c) {
    if (const model::Job* job = state_.job(c.job); job && succeeded())
      items_.push_back({Kind::step, step_name(*job, c.step), {signal_change(c.signal)}, job_owner(*job)});
  }
  void operator()(const RemoveSiblingJob& c) {
    add_job(c.job, {{"sibling", state_.federation.names(model::cluster_bit(c.cluster)), ""}});
  }
  void operator()(const ReleaseJobLock& c) { add_job(c.job, {}); }
  void operator()(const RerunJobs& c) {
    if (c.replaced) add_job(c.job, {{"replaces", "", std::to_string(c.replaced->job.v)}});
  }
  void operator()(const UpdateNodes& c) { add_unchanged_nodes(c.nodes); }
  void operator()(const RebootNodes& c) { add_unchanged_nodes(c.nodes); }
  void operator()(const UpdateGpus& c) { add_unchanged_nodes({c.node}); }
  void operator()(const RequestNodeCheck& c) { add_unchanged_nodes({c.node}); }
  void operator()(const PutPartition& c) { add_unchanged(Kind::partition, c.partition.name); }
  void operator()(const PutReservation&) { add_unchanged(Kind::reservation, reply_.text); }
  void operator()(const ChangeSignIns& c) {
    if (items_.empty() && succeeded()) items_.push_back({Kind::user, std::to_string(c.user_id), {}, {c.user_id}});
  }
  void operator()(const auto&) {
    if (items_.empty()) add_results({});
  }

 private:
  static Change signal_change(std::uint16_t signal) { return {"signal", "", std::to_string(signal)}; }
  bool succeeded() const { return reply_.code == Errc::success; }

  void add_results(const std::vector<Change>& changes) {
    Groups groups(Kind::job);
    for (const TargetResult& result : reply_.results) {
      if (result.code != Errc::success) continue;
      const model::Job* job =
          result.task == kNoVal32 ? state_.job(result.job) : state_.array_task(result.job, result.task);
      if (job) groups.add(model::record_name(*job), changes, job_owner(*job), job->pending_count());
    }
    groups.finish(items_);
  }
  void add_job(JobId id, std::vector<Change> changes) {
    if (const model::Job* job = state_.job(id); job && succeeded())
      items_.push_back({Kind::job, model::record_name(*job), std::move(changes), job_owner(*job)});
  }
  void add_unchanged_nodes(const std::vector<model::NodeId>& nodes) {
    if (!items_.empty() || !succeeded()) return;
    Groups groups(Kind::node);
    for (const model::NodeId id : nodes)
      if (const model::Node* node = state_.node(id)) groups.add(node->config.name, {});
    groups.finish(items_);
  }
  void add_unchanged(Kind kind, const std::string& name) {
    if (items_.empty() && succeeded()) items_.push_back({kind, name});
  }

  const ClusterState& state_;
  const Reply& reply_;
  std::vector<Item>& items_;
};

}  // namespace

void record_command(ClusterState& state, const ClusterState& before, const Command& command, const Reply& reply) {
  Request request = *command.audit_request;
  std::vector<Item> found = state_changes(before, state, request.origin);
  std::visit(Targets(state, reply, found), static_cast<const CommandKinds&>(command));
  // A controller of release 0.4.0 proposes its configuration when it first leads.
  const auto* configure = std::get_if<Configure>(&command);
  if (found.empty() && (reply.code != Errc::success || (configure && configure->keep_updates && !configure->files)))
    return;
  std::ranges::move(found, std::back_inserter(request.items));
  if (request.action.empty()) request.action = action_of(command);
  if (request.result.empty()) request.result = reply.code == Errc::success ? "success" : "partial";
  if (request.action == "backup.written" && state.follows(Rule::counts_recoveries))
    state.totals.last_backup = state.now;
  append(state.audit_trail, std::move(request), state.now, state.format);
}

void record_node_policy(ClusterState& state, const model::Node& before, std::string action) {
  if (!state.follows(Rule::counts_recoveries)) return;
  Request request{.origin = {.via = "policy", .privileged = true},
                  .action = std::move(action),
                  .items = {{Kind::node, before.config.name, node_changes(before, *state.node(before.id))}},
                  .result = "success"};
  append(state.audit_trail, std::move(request), state.now, state.format);
}

}  // namespace flurm::state::audit

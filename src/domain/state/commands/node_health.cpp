// state/commands/node_health.cpp — see state/nodes/node_health.hpp; and the command ActOnNodes.
#include "state/nodes/node_health.hpp"
#include "state/accounting/recent_use.hpp"

#include <algorithm>

#include "recovery/evidence.hpp"
#include "recovery/node_policy.hpp"
#include "recovery/retry.hpp"
#include "state/audit/record.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/nodes/gpu_health.hpp"
#include "state/nodes/health_edit.hpp"
#include "state/nodes/renumbering.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::Node;
using model::NodeHealth;
using model::NodeId;
using model::Outcome;
using Event = NodeHealth::Event;
using Stage = NodeHealth::Stage;
namespace node_flag = model::node_flag;

void record_event(ClusterState& state, NodeId id, Event::Kind kind, const std::string& text) {
  edit_health(state, id, [&](NodeHealth& health) { add_event(state, health, kind, text); });
}

/// A node that is DOWN for its silence gets this reason back when it responds.
void drain(ClusterState& state, NodeId id, const std::string& reason, Stage stage) {
  edit_node(state, id, [&](Node& node) {
    node.flags |= node_flag::drain;
    set_reason(state, node, node.base == model::NodeBase::down ? node.reason + "; " + reason : reason,
               state.settings.slurm_user);
    change_health(node, [&](NodeHealth& health) { health.stage = stage; });
  });
}

void undrain(ClusterState& state, NodeId id) {
  edit_node(state, id, [](Node& node) {
    node.flags &= ~node_flag::drain;
    node.reason.resize(node.base == model::NodeBase::down ? std::min(node.reason.find("; "), node.reason.size()) : 0);
  });
}

void quarantine(ClusterState& state, NodeId id, std::uint32_t quarantine_max) {
  const std::string evidence = recovery::suspicion(*state.node(id), state.now);
  if (evidence.empty() || !recovery::may_quarantine(*state.node(id)) ||
      recovery::count_quarantined(state.nodes) >= quarantine_max)
    return;
  const auto before = state.nodes.get(id);
  drain(state, id, std::string(recovery::kQuarantineReason) + evidence, Stage::quarantined);
  audit::record_node_policy(state, *before, "node.quarantine");
  record_event(state, id, Event::Kind::quarantine, fmt::format("Quarantined: {}.", evidence));
}

void end_quarantine(ClusterState& state, NodeId id) {
  edit_health(state, id, [&](NodeHealth& health) {
    if (!return_after_check(health, state.now))
      return add_event(state, health, Event::Kind::quarantine, "Stays in quarantine: it has returned twice already.");
    add_event(state, health, Event::Kind::resume, "Returned to service, because it passed its check.");
  });
  const auto before = state.nodes.get(id);
  if (before->health->stage != Stage::in_service) return;
  undrain(state, id);
  audit::record_node_policy(state, *before, "node.end_quarantine");
}

/// Empty if the check passed. None if something else has ended it.
std::optional<std::string> check_failure(const Job& job, Outcome outcome) {
  if (job.recovery && job.recovery->was_signaled) return std::nullopt;  // it may also have exited with 0 early
  const std::uint32_t signal = job.exit_code & 0x7f;
  switch (outcome) {
    case Outcome::success:
      return "";
    case Outcome::error:
      if (signal == model::kCannotOpenStreams) return "could not open its output file";
      return signal != 0 ? fmt::format("ended with signal {}", signal)
                         : fmt::format("exited with code {}", job.exit_code >> 8 & 0xff);
    case Outcome::memory:
      return "ran out of memory";
    case Outcome::launch:
      return "could not be launched";
    case Outcome::node:
      return "ended when the node failed";
    case Outcome::time:
      if (job.run_time(job.end_time) >= std::int64_t{job.time_limit} * 60) return "timed out";
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

void end_check(ClusterState& state, NodeId id, const Job& job, Outcome outcome) {
  const auto failure = check_failure(job, outcome);
  const bool is_quarantined = recovery::is_quarantined(*state.node(id));
  const std::uint32_t quarantine_max = state.node(id)->health->quarantine_max;
  const model::GpuNumbers gpus = quarantined_gpus_of(*state.node(id), job);
  if (failure && !failure->empty() && !is_quarantined && !gpus.empty())
    return hold_gpus(state, id, gpus, job, *failure);
  model::GpuNumbers untested = model::gpus_out_of_service(*state.node(id));
  std::erase_if(untested, [&](std::uint32_t gpu) { return std::ranges::count(gpus, gpu) != 0; });
  edit_health(state, id, [&](NodeHealth& health) {
    health.check_job = {};
    if (!failure) {
      health.check_postponed_at = state.now;
      const char* what = !state.follows(Rule::explains_unsafe_checks)
                             ? "was interrupted"
                             : "could not finish: it was interrupted, or its paths are unsafe (see 'flurm health')";
      return add_event(state, health, Event::Kind::no_check, fmt::format("Check job {} {}.", job.id.v, what));
    }
    health.checked_at = state.now;
    if (failure->empty() && !health.check_failure.empty()) health.is_reported = false;
    health.check_failure = failure->empty() ? "" : fmt::format("check job {} {}", job.id.v, *failure);
    if (failure->empty())
      return add_event(state, health, Event::Kind::check_passed,
                       fmt::format("Check job {} passed{}.", job.id.v,
                                   untested.empty() ? "" : ", without " + model::gpus_text(untested)));
    if (is_quarantined) health.stage = Stage::held;
    add_event(state, health, Event::Kind::check_failed,
              fmt::format("Check job {} {}. Its output is {} on the node.{}", job.id.v, *failure, job.request->std_out,
                          is_quarantined ? " The node stays in quarantine." : ""));
  });
  if (failure && failure->empty()) end_gpu_quarantines(state, id, gpus);
  if (failure && failure->empty() && is_quarantined) end_quarantine(state, id);
  if (failure && !failure->empty() && !is_quarantined) quarantine(state, id, quarantine_max);
}

std::string check_output_path(std::string directory, const Node& node) {
  for (const auto& [pattern, value] : {std::pair{"%n", &node.config.name}, {"%h", &node.config.hostname}})
    if (const std::size_t at = directory.find(pattern); at != std::string::npos) directory.replace(at, 2, *value);
  return fmt::format("{}/node-check.{}.out", directory, node.config.name);
}

std::string check_reason(const Node& node) {
  const NodeHealth& health = recovery::health_of(node);
  if (health.is_check_requested) return "request";
  return health.has_quarantined_gpu() || recovery::is_quarantined(node) ? "quarantine" : "period";
}

SubmitJob check_job(const Node& node, const model::NodeAction& action, const ActOnNodes::Check& check) {
  SubmitJob job{.partitions = action.partition, .time_limit = check.minutes};
  model::JobRequest& request = job.request;
  request.user_id = check.uid;
  request.group_id = check.gid;
  request.user_name = check.user;
  request.name = "node-check";
  request.command = check.program;
  request.work_dir = "/";
  request.std_in = "/dev/null";
  request.std_out = check_output_path(check.directory, node);
  request.open_mode = 2;  // truncate
  request.partition = action.partition;
  request.req_nodes = node.config.name;
  request.time_limit = check.minutes;
  request.num_tasks = request.min_cpus = request.min_nodes = request.max_nodes = 1;
  request.cpus_per_task = request.pn_min_cpus = 1;
  request.pn_min_memory = 0;
  request.shared = job_shared::none;
  request.requeue = 0;
  job.payload.script = "#!/bin/sh\nexec \"$FLURM_CHECK_PROGRAM\"\n";
  job.payload.environment =
      std::vector<std::string>{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                               "FLURM_CHECK_PROGRAM=" + check.program, "FLURM_CHECK_REASON=" + check_reason(node)};
  return job;
}

void start_check(ClusterState& state, const model::NodeAction& action, const ActOnNodes& command) {
  const auto node = state.nodes.get(action.node);
  const bool was_drained = recovery::is_draining_for_check(*node);
  const bool is_wanted =
      was_drained || recovery::is_quarantined(*node) || recovery::health_of(*node).is_check_requested;
  if (!recovery::is_ready_for_check(*node) || !(node->usable() || is_wanted)) return;
  const auto is_withheld = [&](std::uint32_t number) {
    const model::GpuHealth* gpu = recovery::health_of(*node).find_gpu(number);
    return gpu && !recovery::is_checked_next(*node->health, *gpu);
  };
  if (std::ranges::any_of(model::gpu_numbers(action.share.gres), is_withheld)) return;
  if (was_drained) undrain(state, node->id);
  Reply reply{.code = Errc::requested_node_config_unavailable};
  if (action.share.cpus != 0) reply = submit_check(state, check_job(*node, action, command.check));
  const Schedule::Start start{
      .job = reply.job, .partition = action.partition, .shares = {action.share}, .whole_node = true};
  if (reply.code == Errc::success && !start_check_job(state, start)) {
    end_pending(state, reply.job, model::JobBase::cancelled);
    reply.code = Errc::nodes_busy;
  }
  edit_health(state, node->id, [&](NodeHealth& health) {
    health.is_check_requested = false;
    if (reply.code != Errc::success) {
      health.check_postponed_at = state.now;
      return add_event(state, health, Event::Kind::no_check,
                       fmt::format("The check could not start: {}.", errc_text(reply.code)));
    }
    health.check_job = reply.job;
    health.quarantine_max = command.check.quarantines ? command.quarantine_max : 0;
  });
}

void report_suspect(ClusterState& state, const model::NodeAction& action) {
  const std::string evidence = recovery::suspicion(*state.node(action.node), state.now);
  if (evidence.empty() || state.node(action.node)->health->is_reported) return;
  edit_health(state, action.node, [&](NodeHealth& health) {
    health.is_reported = true;
    add_event(state, health, Event::Kind::suspect,
              fmt::format("Suspect: {}. Not quarantined: {}.", evidence, action.remark));
  });
}

void act_on_node(ClusterState& state, const model::NodeAction& action, const ActOnNodes& command) {
  using enum model::NodeAction::Kind;
  const auto node = state.nodes.get(action.node);
  if (!node || node->removed) return;
  if (action.kind == report) report_suspect(state, action);
  if (action.kind == quarantine) state::quarantine(state, node->id, command.quarantine_max);
  if (action.kind == report_gpu || action.kind == quarantine_gpu) act_on_gpu(state, action);
  if (action.kind == start_check) state::start_check(state, action, command);
  if (action.kind == undrain && recovery::is_draining_for_check(*node)) state::undrain(state, node->id);
  if (action.kind == drain_for_check && node->usable() && !node->asleep()) {
    drain(state, node->id, std::string(recovery::kCheckReason), Stage::draining_for_check);
    record_event(state, node->id, Event::Kind::drain,
                 recovery::health_of(*node).is_check_requested
                     ? "Drained: an administrator has requested its check."
                     : "Drained: its check is due, and the node has had no gap for it.");
  }
  if (action.kind == reboot && recovery::is_quarantined(*node) && node->health->stage == Stage::quarantined) {
    edit_health(state, node->id, [](NodeHealth& health) { health.stage = Stage::rebooted; });
    record_event(state, node->id, Event::Kind::reboot, "Reboot requested before its check.");
    apply_to(state, RebootNodes{.nodes = {node->id}, .uid = state.settings.slurm_user});
  }
}

/// A job that names its nodes is no evidence for a quarantine, but its success shows that they and its GPUs work for
/// its user.
void end_avoidance(ClusterState& state, const Job& job) {
  const model::UserFailures* known = state.user_failures.find(job.request->user_id);
  if (!known || (known->streaks.empty() && known->gpu_streaks.empty())) return;
  auto user = std::make_shared<model::UserFailures>(*known);
  const auto is_of_job = [&](const model::UserFailures::Streak& each) {
    const Node* node = state.node(each.node);
    const model::NodeShare* share = node ? job.allocation->share_on(node->id) : nullptr;
    return share && model::has_unit(share->gres, each.gpu);
  };
  if (std::erase_if(user->streaks, is_of_job) + std::erase_if(user->gpu_streaks, is_of_job) != 0)
    state.user_failures.set(job.request->user_id, std::move(user));
}

/// GPUs that have got other numbers during the run are left out.
recovery::NodeOfRun node_of_run(const ClusterState& state, const Node& node, const model::NodeShare& share,
                                bool with_gpus) {
  recovery::NodeOfRun result{node.config.name, node.health};
  if (with_gpus) result.gpus = model::gpu_numbers(share.gres);
  if (result.gpus.empty() || has_outdated_devices(state, node, share)) return {node.config.name, node.health};
  // One that was taken out of service under the run still counts.
  const auto is_away = [&](std::uint32_t gpu) { return !std::ranges::binary_search(result.gpus, gpu); };
  const std::size_t all = model::gpu_types(state.settings.gres_types, node).size();
  const auto away = static_cast<std::size_t>(std::ranges::count_if(model::gpus_out_of_service(node), is_away));
  result.gpus_in_service = all - std::min(all, away);
  return result;
}

/// Returns the node that has probably caused the failure.
std::string weigh_run(ClusterState& state, const Job& job, Outcome outcome) {
  const bool names_node = outcome == Outcome::node || outcome == Outcome::launch;
  std::string named = names_node ? recovery::suspect_node(job, outcome) : "";
  const bool keeps_pauses = state.follows(Rule::avoids_with_pauses);
  if (!recovery::is_evidence(job, outcome)) {
    if (keeps_pauses && outcome == Outcome::success) end_avoidance(state, job);
    return named;
  }
  std::vector<recovery::NodeOfRun> nodes;
  nodes.reserve(job.allocation->shares.size());
  for (const model::NodeShare& share : job.allocation->shares)
    if (const Node* node = state.node(share.node);
        node && !node->removed && (!names_node || node->config.name == named))
      nodes.push_back(node_of_run(state, *node, share, !names_node && state.follows(Rule::judges_gpus)));
  const std::uint32_t uid = job.request->user_id;
  const model::UserFailures* known = state.user_failures.find(uid);
  model::UserFailures user = known ? *known : model::UserFailures{.user_id = uid};
  const recovery::WeighedRun run{.now = state.now,
                                 .has_failed = outcome != Outcome::success,
                                 .is_outage = outcome == Outcome::node,
                                 .cluster_nodes = state.nodes.size(),
                                 .keeps_pauses = keeps_pauses,
                                 .submitted = job.submit_time,
                                 .array = model::array_id_of(job)};
  const recovery::Weighing result = recovery::weigh_run(run, nodes, user);
  if (!known || user != *known)
    state.user_failures.set(uid, std::make_shared<const model::UserFailures>(std::move(user)));
  for (const recovery::NodeOfRun& each : nodes)
    if (const Node* node = each.health ? state.node(each.name) : nullptr; node && node->health != each.health)
      edit_node(state, node->id, [&](Node& changed) { changed.health = each.health; });
  for (const recovery::UnitName& unit : result.confirmed)
    if (const Node* node = state.node(unit.node))
      edit_health(state, node->id, [&](NodeHealth& health) { recovery::confirm(health, unit.gpu, uid); });
  return names_node ? named : result.blamed_node;
}

}  // namespace

const Node* checked_node(const ClusterState& state, const Job& job) {
  const Node* node =
      job.allocation && !job.allocation->shares.empty() ? state.node(job.allocation->shares[0].node) : nullptr;
  return node && node->health && node->health->check_job == job.id ? node : nullptr;
}

void account_run(ClusterState& state, JobId id, Outcome outcome) {
  if (!state.follows(Rule::judges_nodes)) return;
  const auto job = state.jobs.get(id.v);
  const Node* checked = checked_node(state, *job);
  if (!checked && state.follows(Rule::counts_recoveries)) count_one(state.totals.runs, std::to_underlying(outcome));
  if (!checked) note_recent_use(state, *job);
  if (!checked) return state.goodput.add_run(*job, outcome, weigh_run(state, *job, outcome));
  state.goodput.add_check(*job);
  end_check(state, checked->id, *job, outcome);
}

void note_undrain(ClusterState& state, Node& node) {
  change_health(node, [&](NodeHealth& health) {
    const Stage stage = std::exchange(health.stage, Stage::in_service);
    if (stage == Stage::draining_for_check) {
      health.check_postponed_at = state.now;
      health.is_check_requested = false;
      return;
    }
    if (stage != Stage::in_service || health.is_reported || !recovery::suspicion(node, state.now).empty()) {
      add_event(state, health, Event::Kind::resume, "Resumed. Earlier failures no longer count.");
      health.returns = 0;
    }
    health.check_failure.clear();
    recovery::forget_evidence(health);
    TimeS last_failure = health.last_failure;
    for (model::GpuHealth& gpu : health.gpus) {
      last_failure = std::max(last_failure, gpu.last_failure);
      if (gpu.is_in_service()) recovery::forget_evidence(gpu);
    }
    if (state.now - last_failure < model::UserFailures::kAvoidsS) forget_streaks_on(state, node.config.name);
  });
}

Reply apply_to(ClusterState& state, const ActOnNodes& command) {
  if (!state.node_checks_since && !command.check.program.empty()) state.node_checks_since = state.now;
  for (const model::NodeAction& action : command.actions) act_on_node(state, action, command);
  return {};
}

}  // namespace flurm::state

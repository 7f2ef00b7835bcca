// state/commands/node.cpp — nodes register, fall silent, and are changed by operators.
// Source: slurm 22.05 src/slurmctld/node_mgr.c validate_node_specs(), update_node(), job_mgr.c
// kill_running_job_by_node_name().
#include <algorithm>

#include "base/hostlist.hpp"
#include "model/client_rules.hpp"
#include "model/job_size.hpp"
#include "model/node_topology.hpp"
#include "model/restricted_cores.hpp"
#include "model/spec_override.hpp"
#include "state/nodes/cloud_places.hpp"
#include "recovery/retry.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/nodes/faulty_nodes.hpp"
#include "state/nodes/features.hpp"
#include "state/nodes/node_selection.hpp"
#include "state/nodes/power.hpp"
#include "state/nodes/reboot.hpp"
#include "state/reservations/reservations.hpp"
#include "state/jobs/resize.hpp"
#include "state/cluster/restore.hpp"
#include "state/jobs/retries.hpp"
#include "state/rules.hpp"
#include "state/steps/steps.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::JobBase;
using model::JobReason;
using model::Node;
using model::NodeBase;
namespace node_flag = model::node_flag;

constexpr std::string_view kNotResponding = "Not responding";
constexpr std::string_view kRebooted = "Node unexpectedly rebooted";

NodeBase base_in_use(const Node& node) {
  return node.jobs.empty() && node.completing_jobs.empty() ? NodeBase::idle : NodeBase::allocated;
}

constexpr std::string_view kBeforeDrainReason = "Not responding; ";

std::string reason_for_silence(const ClusterState& state, const Node& node) {
  const bool keeps_reason = state.follows(Rule::handles_faulty_nodes) && node.has(node_flag::drain) && !node.reason.empty() &&
                            !node.reason.starts_with(kNotResponding);
  return keeps_reason ? fmt::format("{}{}", kBeforeDrainReason, node.reason) : std::string(kNotResponding);
}

/// Undoes reason_for_silence(). False if the node had no reason before.
bool restore_drain_reason(const ClusterState& state, Node& node) {
  if (!state.follows(Rule::handles_faulty_nodes) || !node.has(node_flag::drain) || !node.reason.starts_with(kBeforeDrainReason))
    return false;
  node.reason.erase(0, kBeforeDrainReason.size());
  return true;
}

/// What the report falls short of, or nothing.
std::string shortfall(const ClusterState& state, const Node& node, const RegisterNode& report) {
  if (!report.invalid_reason.empty()) return report.invalid_reason;
  if (auto lacking = model::gres_shortfall(state.settings.gres_types, node.config.gres, report.gres); !lacking.empty())
    return lacking;
  if (node.config.restricted_cores_per_gpu != 0) {
    const auto pools = model::gres_pools(state.settings.gres_types, node.config.gres, report.gres, node.core_count());
    if (const auto cores = model::restricted_cores(node.config, pools, state.settings.spec_cores_first); !cores)
      return cores.error().text;
  }
  if (report.config_overrides) return {};
  const auto& config = node.config;
  if (std::uint32_t{report.sockets} * report.cores * report.threads <
      std::uint32_t{config.sockets} * config.cores * config.threads)
    return fmt::format("Low socket*core*thread count, Low CPUs");
  if (report.cpus < config.cpus) return "Low CPUs";
  if (report.real_memory < config.real_memory)
    return fmt::format("Low RealMemory (reported:{} < 100.00% of configured:{})", report.real_memory,
                       config.real_memory);
  if (report.tmp_disk < config.tmp_disk)
    return fmt::format("Low TmpDisk (reported:{} < {})", report.tmp_disk, config.tmp_disk);
  return {};
}

/// Jobs that the controller believes to run on the node, but the node knows nothing of.
std::vector<JobId> lost_jobs(const ClusterState& state, const Node& node, const RegisterNode& report) {
  std::vector<JobId> lost;
  for (JobId id : node.jobs) {
    const Job& job = *state.job(id);
    if (!job.launched || job.batch_host != node.config.name || awaits_reconciliation(state, job)) continue;
    if (state.now - job.start_time < state.settings.batch_start_timeout_s) continue;
    if (std::find(report.running_jobs.begin(), report.running_jobs.end(), id) == report.running_jobs.end())
      lost.push_back(id);
  }
  return lost;
}

/// --no-kill: the job goes on with the nodes that it has left. A batch job needs the node of its script.
bool goes_on_without(const ClusterState& state, const Job& job, const std::string& node_name) {
  if (state.follows(Rule::requeues_configuring_jobs) && job.state.has(model::job_flag::configuring)) return false;
  return job.request->kill_on_node_fail == 0 && job.allocation->shares.size() > 1 &&
         !(job.request->batch && job.batch_host == node_name);
}

void take_node_from_job(ClusterState& state, JobId id, model::NodeId lost) {
  lose_node(state, id, lost, NodeLoss::failed);
  take_nodes(state, id, {lost});
}

void fail_on_node(ClusterState& state, JobId id, const std::string& node_name) {
  const bool may_have_finished = is_unconfirmed(state, *state.job(id));
  const model::NodeId node = state.node(node_name)->id;
  tell_node_failed(state, id, node);
  if (goes_on_without(state, *state.job(id), node_name)) return take_node_from_job(state, id, node);
  constexpr auto kEnd = Effect::End::terminate;
  // A working node that lacks a job of a restored backup has not failed.
  if (const Job& lost = *state.job(id); may_have_finished && state.follows(Rule::refines_restores) &&
                                        state.node(node)->base != NodeBase::down && lost.request->batch &&
                                        (lost.requeue_allowed || recovery::wants_retry(lost, model::Outcome::node)))
    return requeue_running(state, id, kEnd, true, std::string(kMayHaveRun), model::Outcome::requeued);
  edit_job(state, id, [&](Job& changed) { changed.failed_node = node_name; });
  const Job& job = *state.job(id);
  const bool never_ran = waits_for_power(job) && state.settings.power.requeue_on_failure;
  const bool is_retried = !never_ran && recovery::wants_retry(job, model::Outcome::node);
  // A job that may have finished must not run again before somebody has looked.
  if (job.request->batch && (is_retried ? may_have_finished : job.requeue_allowed || never_ran)) {
    requeue_running(state, id, kEnd, may_have_finished, std::string(may_have_finished ? kMayHaveRun : ""),
                    model::Outcome::node);
  } else {
    if (state.follows(Rule::sets_node_fail_status) &&
        model::follows(*job.request, model::ClientRule::node_failure_sets_exit_code))
      edit_job(state, id, [](Job& changed) { changed.exit_code = 1; });
    end_running(state, id, JobBase::node_fail, JobReason::down_node, kEnd);
  }
}

bool is_in_maintenance(const ClusterState& state, const Node& node) {
  return std::ranges::any_of(state.reservations, [&](const auto& reservation) {
    return reservation->has(model::resv_flag::maint) && reservation->active(state.now) && reservation->find(node.id);
  });
}

/// Whether a reboot that the controller has not issued sets the node DOWN.
bool reboot_is_failure(const ClusterState& state, const Node& node, bool had_jobs) {
  if (state.settings.return_to_service == 2) return false;
  if (!state.follows(Rule::checks_idle_reboots)) return had_jobs;
  if (node.base == NodeBase::unknown || node.base == NodeBase::future || is_in_maintenance(state, node)) return false;
  const bool is_from_backup = node.last_response <= state.restored.backup_time;  // it misses later, planned reboots
  return had_jobs || !(node.has(node_flag::drain) || is_from_backup);
}

void set_down_after_reboot(const ClusterState& state, Node& node) {
  node.base = NodeBase::down;
  if (state.follows(Rule::checks_idle_reboots)) {
    if (node.has(node_flag::reboot_requested)) {
      if (node.next_state != kNoVal32 && node.next_state & node_flag::undrain) node.flags &= ~node_flag::drain;
      node.flags &= ~node_flag::reboot_requested;
      node.next_state = kNoVal32;
    } else if (!node.reason.empty() && !node.reason.starts_with(kNotResponding)) {
      return;
    }
  }
  set_reason(state, node, std::string(kRebooted), state.settings.slurm_user);
}

/// Applies ReturnToService to a DOWN node that has registered.
void return_to_service(const ClusterState& state, Node& node) {
  const bool was_silent = node.reason.starts_with(kNotResponding);
  if (state.settings.return_to_service != 2 && !(state.settings.return_to_service == 1 && was_silent)) return;
  const bool reboot_timed_out = node.next_state != kNoVal32 && node.reason.contains("reboot timed out");
  if (state.follows(Rule::keeps_next_state) && reboot_timed_out && !node.has(node_flag::reboot_requested))
    return return_from_reboot(state, node);
  node.base = base_in_use(node);
  if (state.follows(Rule::forgets_resume_after) && !node.has(node_flag::drain)) node.resume_after = {};
  if (!node.has(node_flag::drain | node_flag::fail)) node.reason.clear();
  restore_drain_reason(state, node);
}

}  // namespace

void take_node_down(ClusterState& state, model::NodeId id, const std::string& reason, std::uint32_t uid) {
  edit_node(state, id, [&](Node& node) {
    node.base = NodeBase::down;
    if (node.reason.empty() || !reason.empty()) set_reason(state, node, reason, uid);
  });
  const Node* node = state.node(id);
  const auto running = node->jobs;
  const auto completing = node->completing_jobs;
  const std::string name = node->config.name;
  note_late_node_failure(state, id);
  for (JobId job : completing) node_cleaned(state, job, id);
  for (JobId job : running) fail_on_node(state, job, name);
}

void fail_jobs_on(ClusterState& state, model::NodeId id) {
  const auto node = state.nodes.get(id);
  for (JobId job : node->jobs)
    if (const Job& now = *state.job(job); now.state.running() || now.state.suspended())
      fail_on_node(state, job, node->config.name);
}

Reply apply_to(ClusterState& state, const RegisterNode& report) {
  const Node* known = state.node(report.name);
  if (!known) return {.code = Errc::invalid_node_name};
  const model::NodeId id = known->id;
  if (known->has(node_flag::powering_down)) return {};  // the last words of a machine that is about to go
  if (state.restored.backup_time && report.running_steps)
    for (const RegisterNode::RunningStep& step : *report.running_steps) note_running_step(state, *known, step.job, step.slot);
  const bool woke = known->asleep();
  const std::vector<JobId> lost = lost_jobs(state, *known, report);
  const bool rebooted =
      !woke && known->boot_time && report.boot_time > known->boot_time + 1 && report.boot_time > known->last_response;
  const bool same_boot = report.boot_time == known->boot_time;
  // A node tells of ends that it has found before it registers, and may get a new job in between.
  const bool had_jobs = std::ranges::any_of(known->jobs, [&](JobId job) {
    if (is_unconfirmed(state, *state.job(job))) return false;
    return !state.follows(Rule::waits_for_nodes) || state.job(job)->start_time < report.boot_time;
  });
  const bool has_failed = rebooted && reboot_is_failure(state, *known, had_jobs);
  // A reboot ended whatever ran before it, also what this node was not the batch host of.
  std::vector<JobId> died;
  if (rebooted && known->features_wanted.empty())
    for (JobId job : known->jobs)
      if (state.job(job)->start_time < report.boot_time && !waits_for_reboot(*state.job(job)) &&
          !awaits_reconciliation(state, *state.job(job)))
        died.push_back(job);
  if (rebooted) note_late_node_failure(state, id);
  edit_node(state, id, [&](Node& node) {
    if (woke) set_powered_up(state, node);
    node.protocol_version = report.protocol_version;
    node.version = report.version;
    node.arch = report.arch;
    node.os = report.os;
    node.reported_cpus = report.cpus;
    node.reported_boards = report.boards;
    node.reported_sockets = report.sockets;
    node.reported_cores = report.cores;
    node.reported_threads = report.threads;
    node.reported_memory = report.real_memory;
    node.reported_tmp_disk = report.tmp_disk;
    node.cpu_load = report.cpu_load;
    node.free_memory = report.free_memory;
    node.energy = report.energy;
    node.gres_reported = report.gres;
    if (state.follows(Rule::has_current_limits)) {
      node.reported_cpu_spec = report.cpu_spec_list;
      node.reported_mem_spec = report.mem_spec_limit;
      model::override_spec(node);
    }
    if (state.follows(Rule::waits_for_epilogs)) node.may_have_epilog = report.may_have_epilog;
    if (state.follows(Rule::has_config_versions)) node.config_hash = report.config_hash;
    take_reported_features(state, node, report);
    node.boot_time = report.boot_time;
    node.daemon_start_time = report.daemon_start_time;
    node.last_response = state.now;
    if (!node.last_busy) node.last_busy = state.now;
    node.flags &= ~(node_flag::no_respond | node_flag::powered_down);
    // One that was to come some day has come.
    if (node.base == NodeBase::future && node.has(node_flag::dynamic_norm)) node.base = NodeBase::unknown;

    const std::string low = shortfall(state, node, report);
    const bool renews = state.follows(Rule::renews_invalid_reason);
    const bool has_own_reason = node.has(node_flag::invalid_reg) && node.reason_uid == state.settings.slurm_user;
    if (!low.empty()) {
      node.flags |= node_flag::invalid_reg | node_flag::drain;
      if (node.reason.empty() || (renews && has_own_reason && node.reason != low))
        set_reason(state, node, low, state.settings.slurm_user);
      if (node.base == NodeBase::unknown) node.base = base_in_use(node);
      return;
    }
    if (node.has(node_flag::invalid_reg) && (has_own_reason || !renews)) {
      node.flags &= ~node_flag::drain;
      node.reason.clear();
    }
    node.flags &= ~node_flag::invalid_reg;
    if (node.has(node_flag::reboot_issued)) {
      // One that was switched on in the second in which it was told to reboot has not done so yet.
      const bool as_before = same_boot && needs_boot(node, node.features_wanted);
      if (has_rebooted(node) && !as_before) return_from_reboot(state, node);
      return;
    }
    if (has_failed) return set_down_after_reboot(state, node);
    if (node.base == NodeBase::unknown) node.base = base_in_use(node);
    if (node.base == NodeBase::down) return_to_service(state, node);
  });
  for (const auto& list : {died, lost})
    for (JobId job : list)
      if (const Job& now = *state.job(job); now.state.running() || now.state.suspended())
        fail_on_node(state, job, report.name);
  if (state.follows(Rule::checks_idle_reboots) && has_failed && state.node(id)->base == NodeBase::down)
    take_node_down(state, id, "", state.settings.slurm_user);
  if (woke) {
    if (state.node(id)->has(node_flag::invalid_reg)) fail_jobs_on(state, id);
    name_devices(state, id);
    for (JobId job : std::vector<JobId>(state.node(id)->jobs)) begin_if_powered(state, job);
  }
  settle_features(state, id, woke);
  if (report.running_steps) tell_missing(state, *state.node(id), *report.running_steps);
  for (JobId job : std::vector<JobId>(state.node(id)->jobs))
    if (waits_for_reboot(*state.job(job))) launch_when_ready(state, job);
  return {};
}

Reply apply_to(ClusterState& state, const NodesSeen& seen) {
  // It may have been switched off since it was asked.
  const auto awake = [&](model::NodeId id) { return state.node(id) && !state.node(id)->asleep(); };
  for (const NodesSeen::Load& load : seen.answered) {
    if (!awake(load.node)) continue;
    edit_node(state, load.node, [&](Node& node) {
      node.cpu_load = load.cpu_load;
      node.free_memory = load.free_memory;
      node.last_response = state.now;
      node.flags &= ~node_flag::no_respond;
      if (node.base == NodeBase::down && node.reason.starts_with(kNotResponding) && state.settings.return_to_service) {
        node.base = base_in_use(node);
        if (!restore_drain_reason(state, node)) node.reason.clear();
      }
      if (state.follows(Rule::handles_faulty_nodes) && node.reason == kRejectsCredentials) {
        node.flags &= ~node_flag::drain;
        node.reason.clear();
      }
    });
  }
  for (const NodesSeen::Energy& each : seen.measured)
    if (state.node(each.node)) edit_node(state, each.node, [&](Node& node) { node.energy = each.energy; });
  for (model::NodeId id : seen.silent)
    if (awake(id)) edit_node(state, id, [](Node& node) { node.flags |= node_flag::no_respond; });
  for (model::NodeId id : seen.down) {
    const Node* node = state.node(id);
    if (!awake(id) || node->base == NodeBase::down) continue;
    edit_node(state, id, [](Node& changed) { changed.flags |= node_flag::no_respond; });
    take_node_down(state, id, reason_for_silence(state, *state.node(id)), state.settings.slurm_user);
  }
  return {};
}

namespace {

/// A daemon that was started with -F becomes the first of the nodes that is still in state FUTURE. That node takes jobs
/// once the daemon has registered again.
Errc map_future_node(ClusterState& state, const UpdateNodes& command) {
  const auto found = std::ranges::find_if(
      command.nodes, [&](model::NodeId id) { return state.node(id) && state.node(id)->base == NodeBase::future; });
  if (found == command.nodes.end()) return Errc::invalid_node_name;
  edit_node(state, *found, [&](Node& node) {
    node.base = NodeBase::unknown;
    node.flags |= node_flag::dynamic_future | node_flag::no_respond;
    node.config.address = command.address.value_or("");
    node.config.hostname = command.hostname.value_or("");
  });
  return Errc::success;
}

/// scontrol update nodename=… state=…: a base state, or a flag that is set or taken back.
Errc change_state(ClusterState& state, model::NodeId id, std::uint32_t asked, const UpdateNodes& command) {
  const std::uint32_t base = asked & 0xf;
  const Node* node = state.node(id);
  if (asked & node_flag::resume) {
    edit_node(state, id, [&](Node& changed) {
      if (changed.has(node_flag::powering_down)) set_powered_down(state, changed);
      if (changed.power.managed && !changed.asleep()) changed.last_busy = state.now;
      if (changed.base == NodeBase::future) changed.flags |= node_flag::no_respond;  // until its daemon has answered
      if (changed.base == NodeBase::down || changed.base == NodeBase::future) changed.base = base_in_use(changed);
      changed.flags &= ~(node_flag::drain | node_flag::fail | node_flag::maint | node_flag::reboot_requested |
                         node_flag::reboot_issued | node_flag::invalid_reg);
      changed.reason.clear();
      changed.reason_uid = kNoVal32;
      changed.reason_time = {};
    });
  } else if (asked & node_flag::undrain) {
    edit_node(state, id, [&](Node& changed) {
      changed.flags &= ~node_flag::drain;
      if (changed.base == NodeBase::idle) changed.flags &= ~node_flag::fail;
      if (!out_of_service(changed)) changed.reason.clear();
    });
  } else if (asked & (node_flag::drain | node_flag::fail)) {
    edit_node(state, id, [&](Node& changed) {
      if (state.follows(Rule::keeps_drains)) changed.flags &= ~(node_flag::drain | node_flag::fail);
      changed.flags |= asked & (node_flag::drain | node_flag::fail);
    });
    if (state.node(id)->asleep()) fail_jobs_on(state, id);  // so ResumeProgram says that the node will not come
  } else if (node->power.managed && asked & (node_flag::power_up | node_flag::power_down)) {
    ask_for_power(state, id, asked, command.uid);
    if (state.node(id)->has(asked & node_flag::power_down ? node_flag::power_down : node_flag::power_up))
      edit_node(state, id, [&](Node& changed) { changed.power.action = command.power_action; });
  } else if (asked & node_flag::reboot_cancel) {
    return cancel_reboot(state, id);
  } else if (asked & node_flag::no_respond) {
    edit_node(state, id, [&](Node& changed) { changed.flags |= node_flag::no_respond; });
  } else if (base == static_cast<std::uint32_t>(NodeBase::down)) {
    if (!node->features_wanted.empty())  // so its daemon says that a helper failed: no reboot comes
      edit_node(state, id, [](Node& changed) {
        changed.features_wanted.clear();
        changed.flags &= ~node_flag::reboot_issued;
      });
    take_node_down(state, id, command.reason.value_or(""), command.uid);
  } else if (base == static_cast<std::uint32_t>(NodeBase::idle) && !(asked & ~0xfu)) {
    edit_node(state, id, [&](Node& changed) {
      changed.flags &= ~(node_flag::drain | node_flag::fail);
      changed.base = base_in_use(changed);
      changed.reason.clear();
    });
  } else if (base == static_cast<std::uint32_t>(NodeBase::future)) {
    if (base_in_use(*node) != NodeBase::idle) return Errc::invalid_node_state;
    edit_node(state, id, [&](Node& changed) {
      changed.base = NodeBase::future;
      if (state.follows(Rule::forgets_instance) && changed.has(node_flag::dynamic_future)) {
        changed.instance_id.clear();
        changed.instance_type.clear();
      }
      if (state.follows(Rule::maps_future_nodes)) changed.flags &= ~node_flag::dynamic_future;
    });
  } else {
    return Errc::invalid_node_state;
  }
  return Errc::success;
}

/// The node already has the state and the reason that the command sets.
bool repeats_update(const ClusterState& state, const Node& node, const UpdateNodes& command) {
  if (!state.follows(Rule::refines_node_updates) || command.reason != node.reason) return false;
  if (!command.state) return true;
  if (*command.state == static_cast<std::uint32_t>(NodeBase::down)) return node.base == NodeBase::down;
  return node.has(*command.state & (node_flag::drain | node_flag::fail));
}

void finish_state_change(const ClusterState& state, Node& node, std::uint32_t asked) {
  if (node.has(node_flag::reboot_requested | node_flag::reboot_issued)) return;
  node.next_state = kNoVal32;
  if (!(asked & (node_flag::resume | node_flag::undrain)) || !node.jobs.empty() || node.asleep()) return;
  if (node.last_response) node.last_response = state.now;  // a reboot before this moment is not unexpected
  if (node.base == NodeBase::down && state.settings.return_to_service == 2)
    node.flags |= node_flag::no_respond;  // the leader asks it to register
}

void follow_node_sets(ClusterState& state) {
  bool changed = false;
  for (auto& each : state.partitions) {
    if (each->nodesets.empty()) continue;
    model::Partition partition = *each;
    (void)resolve_partition(state, partition);  // a node of its list may have been deleted
    if (partition == *each) continue;
    each = std::make_shared<const model::Partition>(std::move(partition));
    changed = true;
  }
  if (!changed) return;
  state.partitions_changed = state.now;
  follow_configuration(state);
}

}  // namespace

/// Source: slurm 22.05 src/common/gres.c _node_reconfig_test().
bool gres_may_become(const model::Settings& settings, const Node& node, const std::string& gres) {
  const auto count = [](std::string_view text, const std::string& name) {
    std::uint64_t sum = 0;
    for (const model::GresCount& each : model::parse_node_gres(text))
      if (each.name == name) sum += each.count;
    return sum;
  };
  for (const model::GresPool& pool :
       model::gres_pools(settings.gres_types, node.config.gres, node.gres_reported, node.core_count())) {
    const std::uint64_t wanted = count(gres, pool.name);
    if (pool.devices != 0 && wanted != 0 && wanted != count(node.config.gres, pool.name)) return false;
  }
  return true;
}

Reply apply_to(ClusterState& state, const UpdateNodes& command) {
  if (command.state == node_flag::dynamic_future && command.hostname) return {.code = map_future_node(state, command)};
  Reply reply;
  if (command.gres && !state.follows(Rule::checks_updates_before_log))
    for (model::NodeId id : command.nodes)
      if (const Node* node = state.node(id); node && !gres_may_become(state.settings, *node, *command.gres))
        return {.code = Errc::invalid_gres};
  model::NodePlaces places;
  for (const model::NodeId id : command.nodes)
    if (command.topology && state.node(id)) places[*command.topology].push_back(state.node(id)->config.name);
  std::vector<std::string> unmoved;
  for (const auto& each : places)
    for (const std::string& name : each.second)
      if (const Node* node = state.node(name); node && !node->topology) unmoved.push_back(name);
  remember_cloud_places(state, unmoved);
  if (const auto moved = model::move_nodes(state.settings, places); !moved)
    return {.code = moved.error().code, .text = moved.error().text};
  for (model::NodeId id : command.nodes) {
    if (!state.node(id)) {
      reply.code = Errc::invalid_node_name;
      continue;
    }
    edit_node(state, id, [&](Node& node) {
      if (command.comment) node.comment = *command.comment;
      if (command.extra) node.extra = *command.extra;
      if (command.instance_id) node.instance_id = *command.instance_id;
      if (command.instance_type) node.instance_type = *command.instance_type;
      if (command.topology) node.topology = command.topology;
      if (command.weight) node.config.weight = *command.weight;
      if (command.cpu_bind) node.config.cpu_bind = *command.cpu_bind;
      if (command.gres) node.config.gres = *command.gres;
      if (command.address) node.config.address = *command.address;
      if (command.hostname) node.config.hostname = *command.hostname;
      if (command.features) node.config.features = node.features_active = *command.features;
      if (command.features_active) node.features_active = *command.features_active;
      if (command.reason && !repeats_update(state, node, command))
        set_reason(state, node, *command.reason, command.uid);
    });
    if (command.state) {
      const std::uint32_t before = state.node(id)->state_number();
      const Errc code = change_state(state, id, *command.state, command);
      if (code != Errc::success) reply.code = code;
      if (code == Errc::success && state.follows(Rule::refines_node_updates))
        edit_node(state, id, [&](Node& node) { finish_state_change(state, node, *command.state); });
      const std::uint32_t after_s = command.resume_after_s.value_or(kInfinite32);
      if (command.resume_after_s || (state.node(id)->resume_after && state.node(id)->state_number() != before))
        edit_node(state, id,
                  [&](Node& node) { node.resume_after = after_s == kInfinite32 ? TimeS{} : state.now + after_s; });
    }
    // A node that takes jobs needs no reason.
    const Node& now = *state.node(id);
    const bool powers_down = state.follows(Rule::keeps_power_down_reason) && now.has(node_flag::power_down);
    if (command.reason && now.base != NodeBase::down && !now.reason.empty() && !powers_down &&
        !now.has(node_flag::drain | node_flag::fail | node_flag::reboot_requested | node_flag::reboot_issued))
      edit_node(state, id, [](Node& node) { node.reason.clear(); });
  }
  if (command.features && state.follows(Rule::follows_node_features)) follow_node_sets(state);
  return reply;
}

}  // namespace flurm::state

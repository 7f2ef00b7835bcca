// state/commands/power.cpp — see state/nodes/power.hpp.
// Source: slurm 26.05 src/slurmctld/power_save.c _do_power_work(); 22.05 node_mgr.c update_node().
#include "state/nodes/power.hpp"

#include <algorithm>
#include <map>
#include <span>

#include "base/hostlist.hpp"
#include "model/spec_override.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/nodes/cloud_places.hpp"
#include "state/nodes/reboot.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

using model::Job;
using model::Node;
using model::NodeBase;
namespace node_flag = model::node_flag;

constexpr std::string_view kNotResumed = "ResumeTimeout reached", kPowerDownAsap = "POWER_DOWN_ASAP";

void drop_needless_reason(Node& node) {
  if (out_of_service(node)) return;
  node.reason.clear();
  node.reason_uid = kNoVal32;
  node.reason_time = {};
}

void begin_power_up(const ClusterState& state, Node& node) {
  node.flags &= ~(node_flag::power_up | node_flag::powered_down);
  node.flags |= node_flag::powering_up | node_flag::no_respond;
  node.power.since = state.now;
}

void begin_power_down(const ClusterState& state, Node& node) {
  // The reason of a node that is in service was given with the request, and says why it is off.
  const bool keeps_reason = state.follows(Rule::keeps_reason_while_off) && !out_of_service(node);
  if (node.has(node_flag::power_down)) node.flags &= ~node_flag::drain;  // as POWER_DOWN_ASAP set it
  node.flags &= ~(node_flag::power_down | node_flag::powered_down | node_flag::no_respond);
  node.flags |= node_flag::powering_down;
  node.power.since = state.now;
  if (state.settings.power.idle_on_suspend) node.flags &= ~(node_flag::drain | node_flag::fail);
  if (state.settings.power.idle_on_suspend || node.base == NodeBase::unknown) node.base = NodeBase::idle;
  if (!keeps_reason) drop_needless_reason(node);
}

void give_up_boot(const ClusterState& state, Node& node) {
  set_powered_down(state, node);
  if (node.has(node_flag::power_down)) node.flags &= ~(node_flag::power_down | node_flag::drain);
  if (node.power.failures < kNoVal16) ++node.power.failures;
  // What an administrator said of it stays, and keeps it from being tried again.
  if (!out_of_service(node))
    set_reason(state, node, std::string(kNotResumed), state.settings.slurm_user);
  else if (state.follows(Rule::appends_resume_timeout) && !node.reason.contains(kNotResumed))
    set_reason(state, node, node.reason + " : " + std::string(kNotResumed), state.settings.slurm_user);
  node.base = NodeBase::down;
}

void end_boot_failure(const ClusterState&, Node& node) {
  node.base = NodeBase::idle;
  drop_needless_reason(node);
}

/// Changes those of the nodes to which that still applies, and gives their names.
template <class Applies>
std::vector<std::string> change_power(ClusterState& state, const std::vector<model::NodeId>& nodes, Applies applies,
                                      void (*change)(const ClusterState&, Node&)) {
  std::vector<std::string> names;
  for (const model::NodeId id : nodes) {
    const Node* node = state.node(id);
    if (!node || node->removed || !node->power.managed || !applies(*node)) continue;
    names.push_back(node->config.name);
    edit_node(state, id, [&](Node& changed) { change(state, changed); });
  }
  return names;
}

template <class Kind>
void order_program(ClusterState& state, std::span<const std::string> names, const std::string& action = {}) {
  constexpr std::size_t kArgumentMax = 100'000;  // Linux takes 128 KiB
  if (names.empty()) return;
  std::string list = compress_hosts_sorted(names);
  if (list.size() <= kArgumentMax || names.size() == 1)
    return add_effect(state, {.action = Kind{{.power_action = action, .nodes = std::move(list)}}});
  order_program<Kind>(state, names.first(names.size() / 2), action);
  order_program<Kind>(state, names.subspan(names.size() / 2), action);
}

/// Each node with the PowerAction that was named for it, if any, which counts once.
template <class Kind>
void order_actions(ClusterState& state, const std::vector<std::string>& names) {
  std::map<std::string, std::vector<std::string>> by_action;
  for (const std::string& name : names) {
    const Node& node = *state.node(name);
    by_action[node.power.action].push_back(name);
    if (!node.power.action.empty()) edit_node(state, node.id, [](Node& changed) { changed.power.action.clear(); });
  }
  for (const auto& [action, some] : by_action) order_program<Kind>(state, some, action);
}

bool lacks_power(const ClusterState& state, const std::vector<JobId>& components) {
  const auto asleep = [&](const model::NodeShare& share) {
    const Node& node = *state.node(share.node);
    return node.asleep() || !node.features_wanted.empty();
  };
  return std::ranges::any_of(components, [&](JobId id) {
    const Job& job = *state.job(id);
    return job.allocation && !job.state.ended() && std::ranges::any_of(job.allocation->shares, asleep);
  });
}

/// Takes free devices in order; shares lie on one device where one has room for them.
void pick_devices(const model::GresPool& pool, std::vector<std::uint64_t>& used, model::GresShare& share) {
  share.device_count = pool.devices;
  std::uint64_t left = share.count;
  for (const bool in_one_piece : {true, false})
    for (const model::GresGroup& group : pool.groups) {
      if (!share.type.empty() && !group.type.empty() && share.type != group.type) continue;
      const std::uint64_t size = pool.shared ? group.count : 1;
      for (std::uint32_t device = group.first; device < group.first + group.devices; ++device) {
        const std::uint64_t taken = std::min(left, size - std::min(size, used[device]));
        if (taken == 0 || (in_one_piece && taken != left)) continue;
        model::set_device(share.devices, device);
        used[device] += taken;
        left -= taken;
      }
    }
}

void name_devices_of(ClusterState& state, const Node& node, const model::GresPool& pool) {
  const auto unnamed = [&](const model::GresShare& held) {
    return held.name == pool.name && held.device_count == 0 && held.used_up() != 0;
  };
  model::GresUse use;
  for (const auto* jobs : {&node.jobs, &node.completing_jobs})
    for (const JobId id : *jobs)
      if (const model::NodeShare* share = state.job(id)->allocation->share_on(node.id))
        for (const model::GresShare& held : share->gres)
          if (held.name == pool.name) model::add_gres_use(use, pool, held);
  use.on_device.resize(pool.devices);
  for (const JobId id : node.jobs) {
    const model::NodeShare* share = state.job(id)->allocation->share_on(node.id);
    if (!share || std::ranges::none_of(share->gres, unnamed)) continue;
    auto allocation = std::make_shared<model::Allocation>(*state.job(id)->allocation);
    for (model::GresShare& held : std::ranges::find(allocation->shares, node.id, &model::NodeShare::node)->gres)
      if (unnamed(held)) pick_devices(pool, use.on_device, held);
    edit_job(state, id, [&](Job& job) { job.allocation = allocation; });
  }
}

/// ResumeProgram will run whatever the node's state, so its jobs are lost.
void force_power_up(ClusterState& state, model::NodeId id) {
  edit_node(state, id, [](Node& node) {
    node.flags &= ~(node_flag::powering_up | node_flag::powering_down | node_flag::power_down);
    node.flags |= node_flag::powered_down | node_flag::power_up;
  });
  for (const JobId job : std::vector<JobId>(state.node(id)->completing_jobs)) node_cleaned(state, job, id);
  fail_jobs_on(state, id);
}

}  // namespace

PowerTimes power_times(const ClusterState& state, const Node& node) {
  PowerTimes times{.idle = kNoVal32, .suspend = kNoVal16, .resume = kNoVal16};
  const auto raise = [](auto& most, auto said, auto unset) {
    if (said != unset) most = most == unset ? said : std::max(most, said);
  };
  for (const auto& partition : state.partitions) {
    if (!std::ranges::binary_search(partition->nodes, node.id)) continue;
    raise(times.idle, partition->suspend_time, kNoVal32);
    raise(times.suspend, partition->suspend_timeout, kNoVal16);
    raise(times.resume, partition->resume_timeout, kNoVal16);
  }
  if (node.config.suspend_time != kNoVal32) times.idle = node.config.suspend_time;
  if (times.idle == kNoVal32) times.idle = state.settings.suspend_time;
  if (times.suspend == kNoVal16) times.suspend = state.settings.power.suspend_timeout_s;
  if (times.resume == kNoVal16) times.resume = static_cast<std::uint16_t>(state.settings.reboot_timeout_s);
  return times;
}

bool wants_power(const Node& node) {
  return node.has(node_flag::powered_down) && (node.has(node_flag::power_up) || !node.jobs.empty());
}

bool may_suspend(const Node& node) {
  constexpr std::uint32_t kBusy =
      node_flag::powering_up | node_flag::powering_down | node_flag::reboot_requested | node_flag::reboot_issued;
  if (!node.jobs.empty() || !node.completing_jobs.empty() || node.has(kBusy) || node.base == NodeBase::future)
    return false;
  return node.has(node_flag::power_down) || (!node.has(node_flag::powered_down) && node.base != NodeBase::unknown);
}

bool may_retry(const ClusterState& state, const Node& node) {
  if (node.base != NodeBase::down || !node.asleep() || node.has(node_flag::powering_down)) return false;
  return node.reason == kNotResumed || (node.reason == "Not responding" && state.settings.return_to_service != 0);
}

void follow_power_rule(ClusterState& state) {
  if (!state.follows(Rule::saves_power)) return;
  const auto nodes = state.nodes;
  nodes.for_each([&](std::uint64_t, const auto& known) {
    const model::PowerRule& rule = state.settings.power;
    const bool managed = (rule.enabled || rule.is_manual) && !known->has(node_flag::external);
    if (known->removed) return true;
    if (known->power.is_manual != rule.is_manual)
      edit_node(state, known->id, [&](Node& node) { node.power.is_manual = rule.is_manual; });
    if (known->power.managed == managed) return true;
    if (known->asleep()) fail_jobs_on(state, known->id);  // nobody will switch it on for them
    edit_node(state, known->id, [&](Node& node) {
      if (node.asleep()) {
        node.flags &= ~(node_flag::powering_up | node_flag::powering_down | node_flag::powered_down);
        node.flags |= node.has(node_flag::cloud) ? node_flag::powered_down : node_flag::no_respond;
      }
      node.flags &= ~(node_flag::power_up | node_flag::power_down);
      node.power.managed = managed;
      if (node.asleep() && node.base == NodeBase::unknown) node.base = NodeBase::idle;
    });
    return true;
  });
}

void configure_node(const ClusterState& state, Node& node, const model::NodeConfig& config) {
  const model::NodeConfig before = std::exchange(node.config, config);
  if (state.follows(Rule::maps_future_nodes) && node.has(node_flag::dynamic_future)) {
    node.config.address = before.address;
    node.config.hostname = before.hostname;
  }
  model::override_spec(node);
  if (!state.follows(Rule::saves_power)) return;
  node.flags |= config.initial_state & node_flag::cloud;
  if (!node.has(node_flag::cloud)) return;
  if (node.power.address == config.address && node.power.hostname == config.hostname) {
    node.config.address = before.address;
    node.config.hostname = before.hostname;
  }
  node.power.address = config.address;
  node.power.hostname = config.hostname;
}

void ask_for_power(ClusterState& state, model::NodeId id, std::uint32_t asked, std::uint32_t uid) {
  if (!(asked & node_flag::power_down)) {
    if (state.follows(Rule::forces_power_up) && asked & node_flag::powered_down) return force_power_up(state, id);
    edit_node(state, id, [](Node& node) {
      // Of one that is powering up, ResumeProgram is asked once more.
      if (node.has(node_flag::powering_up))
        node.flags = (node.flags & ~node_flag::powering_up) | node_flag::powered_down;
      if (node.asleep()) node.flags |= node_flag::power_up;
    });
    return;
  }
  if (state.node(id)->has(node_flag::powering_down)) return;
  const bool force = asked & node_flag::powered_down;
  if (force) fail_jobs_on(state, id);
  edit_node(state, id, [&](Node& node) {
    if (node.has(node_flag::reboot_issued) && node.base == NodeBase::down) node.base = NodeBase::idle;
    // A job with --reboot goes on waiting for its reboot.
    if (node.jobs.empty()) node.flags &= ~node_flag::reboot_issued;
    node.flags = (node.flags & ~(node_flag::reboot_requested | node_flag::power_up)) | node_flag::power_down;
    node.next_state = kNoVal32;
    if (node.has(node_flag::powering_up) && (force || node.base == NodeBase::down))
      node.flags = (node.flags & ~node_flag::powering_up) | node_flag::powered_down;
    if (!(asked & node_flag::power_drain)) return;
    node.flags |= node_flag::drain;
    if (node.reason.empty()) set_reason(state, node, std::string(kPowerDownAsap), uid);
  });
}

void set_powered_down(const ClusterState& state, Node& node) {
  node.flags &= ~(node_flag::powering_up | node_flag::powering_down | node_flag::no_respond | node_flag::invalid_reg);
  node.flags |= node_flag::powered_down;
  node.power.since = state.now;
  node.last_busy = {};
  node.cpu_load = kNoVal32;
  node.free_memory = kNoVal64;
  node.instance_id.clear();
  node.instance_type.clear();
  node.features_wanted.clear();
  if (node.power.address.empty()) return;
  node.config.address = node.power.address;
  node.config.hostname = node.power.hostname;
}

void set_powered_up(const ClusterState& state, Node& node) {
  if (may_retry(state, node)) end_boot_failure(state, node);
  if (state.follows(Rule::keeps_reason_while_off)) drop_needless_reason(node);
  node.flags &= ~(node_flag::powering_up | node_flag::powered_down | node_flag::power_up);
  if (!node.has(node_flag::power_down)) node.power.action.clear();
  node.power.failures = 0;
  node.last_busy = state.now;
}

void await_power(ClusterState& state, JobId id) {
  if (!state.settings.power.enabled) return;
  const auto job = state.jobs.get(id.v);
  const bool then_off = state.partition(job->partition)->power_down_on_idle;
  for (const model::NodeShare& share : job->allocation->shares) {
    if (then_off) edit_node(state, share.node, [](Node& node) { node.flags |= node_flag::power_down; });
    if (!share.gres.empty()) name_devices(state, share.node);  // it may have registered since the plan was made
  }
  if (!lacks_power(state, components_of(state, id))) return;
  edit_job(state, id,
           [](Job& changed) { changed.state.flags |= model::job_flag::configuring | model::job_flag::power_up_node; });
}

void begin_if_powered(ClusterState& state, JobId id) {
  if (!waits_for_power(*state.job(id))) return;
  const std::vector<JobId> components = components_of(state, id);
  if (lacks_power(state, components)) return;
  for (const JobId each : components) {
    if (const Job& job = *state.job(each); !job.state.running() || !waits_for_power(job)) continue;
    // The time of the boot is neither charged nor taken from its limit.
    edit_job(state, each, [&](Job& job) {
      job.state.flags &= ~model::job_flag::power_up_node;
      if (!job.preempt_time) job.end_time = job.end_time + (state.now - job.start_time - job.suspended_s);
      job.start_time = state.now;
      job.suspend_time = {};
      job.suspended_s = job.ran_before_suspend_s = 0;
    });
    launch_when_ready(state, each);
  }
}

void name_devices(ClusterState& state, model::NodeId id) {
  const auto node = state.nodes.get(id);
  for (const model::GresPool& pool :
       model::gres_pools(state.settings.gres_types, node->config.gres, node->gres_reported, node->core_count()))
    if (pool.devices != 0) name_devices_of(state, *node, pool);
}

Reply apply_to(ClusterState& state, const PowerNodes& command) {
  const auto has = [](std::uint32_t flag) { return [flag](const Node& node) { return node.has(flag); }; };
  const auto late = change_power(state, command.late, has(node_flag::powering_up), give_up_boot);
  for (const std::string& name : late) fail_jobs_on(state, state.node(name)->id);
  order_program<effect::ResumeFailed>(state, late);
  restore_cloud_places(state, change_power(state, command.off, has(node_flag::powering_down), set_powered_down));
  change_power(state, command.retry, [&](const Node& node) { return may_retry(state, node); }, end_boot_failure);
  order_actions<effect::ResumeNodes>(state, change_power(state, command.resume, wants_power, begin_power_up));
  order_actions<effect::SuspendNodes>(state, change_power(state, command.suspend, may_suspend, begin_power_down));
  return {};
}

Reply apply_to(ClusterState& state, const SetPowerExceptions& command) {
  if (state.settings.power.exceptions != command.before) return {.code = Errc::outdated};
  state.settings.power.exceptions = command.after;
  state.config_changed = state.now;
  return {};
}

}  // namespace flurm::state

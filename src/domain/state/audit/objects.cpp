// state/audit/objects.cpp — see objects.hpp.
#include "state/audit/objects.hpp"

#include <bit>
#include <ranges>
#include <set>

#include "fmt/format.h"
#include "model/dependency.hpp"
#include "model/job_attributes.hpp"
#include "recovery/node_policy.hpp"
#include "recovery/options.hpp"
#include "state/nodes/node_selection.hpp"
#include "state/rules.hpp"

namespace flurm::state::audit {
namespace {

/// Formats only the values that differ.
struct Differences {
  std::vector<Change> changes;

  template <class T, class Text>
  void compare(const char* field, const T& before, const T& after, Text text) {
    if (before != after) changes.push_back({field, value_text(text(before)), value_text(text(after))});
  }
  template <class T>
  void compare(const char* field, const T& before, const T& after) {
    if (before != after) changes.push_back({field, value_text(before), value_text(after)});
  }
};

template <class T>
std::string attribute_text(std::string_view name, const T& value) {
  if constexpr (std::is_same_v<T, std::uint32_t>) {
    if (name == "nice" || name == "site_factor") return std::to_string(std::int64_t{value} - kNiceOffset);
    if (name == "time_min") return minutes_text(value);
  } else if constexpr (std::is_same_v<T, std::uint64_t>) {
    if (name == "pn_min_memory") return memory_text(value);
  }
  return value_text(value);
}

/// A cancelled job is CANCELLED at once, not COMPLETING.
std::string_view job_state_text(const model::Job& job) {
  return model::job_state_name({job.state.base, job.state.flags & ~model::job_flag::completing});
}

std::string_view hold_text(const model::Job& job) {
  return job.priority != 0 ? "" : job.reason == model::JobReason::held_user ? "user" : "admin";
}

void compare_retry_options(Differences& d, const model::JobRequest& a, const model::JobRequest& b) {
  d.compare("retry", a.retry_count, b.retry_count);
  if (b.retry_count != 0) d.compare("retry_on", a.retry_on, b.retry_on, recovery::cause_names);
  d.compare("retry_exit", a.retry_exit_codes.str(), b.retry_exit_codes.str());
  d.compare("retry_delay_s", a.retry_delay_s, b.retry_delay_s);
  d.compare("retry_mem_percent", a.retry_memory_percent, b.retry_memory_percent);
  d.compare("retry_time_percent", a.retry_time_percent, b.retry_time_percent);
  d.compare("continue", a.continue_count, b.continue_count);
  d.compare("stall_timeout_s", a.stall_timeout_s, b.stall_timeout_s);
  d.compare("stall_file", a.stall_file.str(), b.stall_file.str());
}

bool holds_nodes(const model::Job& job) { return job.allocation && (job.state.running() || job.state.suspended()); }

std::string node_state_text(std::uint32_t number) {
  namespace flag = model::node_flag;
  constexpr std::string_view kBases[] = {"UNKNOWN", "DOWN", "IDLE", "ALLOCATED", "ERROR", "MIXED", "FUTURE"};
  static constexpr FlagName kFlags[] = {{flag::cloud, "CLOUD"},
                                        {flag::external, "EXTERNAL"},
                                        {flag::drain, "DRAIN"},
                                        {flag::fail, "FAIL"},
                                        {flag::maint, "MAINTENANCE"},
                                        {flag::no_respond, "NOT_RESPONDING"},
                                        {flag::invalid_reg, "INVALID_REG"},
                                        {flag::reboot_requested, "REBOOT_REQUESTED"},
                                        {flag::reboot_issued, "REBOOT_ISSUED"},
                                        {flag::power_down, "POWER_DOWN"},
                                        {flag::power_drain, "POWER_DRAIN"},
                                        {flag::power_up, "POWER_UP"},
                                        {flag::powered_down, "POWERED_DOWN"},
                                        {flag::powering_down, "POWERING_DOWN"},
                                        {flag::powering_up, "POWERING_UP"}};
  const std::string flags = flags_text(number, kFlags, '+');
  return fmt::format("{}{}{}", kBases[(number & 0xf) % std::size(kBases)], flags.empty() ? "" : "+", flags);
}

std::uint32_t state_without_jobs(const model::Node& node) {
  const NodeBase base = node.base == NodeBase::allocated || node.base == NodeBase::mixed ? NodeBase::idle : node.base;
  return static_cast<std::uint32_t>(base) | (node.flags & ~model::node_flag::completing);
}

void compare_node_configs(Differences& d, const model::NodeConfig& a, const model::NodeConfig& b) {
  d.compare("hostname", a.hostname, b.hostname);
  d.compare("address", a.address, b.address);
  d.compare("bcast_address", a.bcast_address, b.bcast_address);
  d.compare("port", a.port, b.port);
  d.compare("cpus", a.cpus, b.cpus);
  d.compare("boards", a.boards, b.boards);
  d.compare("sockets", a.sockets, b.sockets);
  d.compare("cores", a.cores, b.cores);
  d.compare("threads", a.threads, b.threads);
  d.compare("real_memory", a.real_memory, b.real_memory, memory_text);
  d.compare("tmp_disk", a.tmp_disk, b.tmp_disk);
  d.compare("weight", a.weight, b.weight);
  d.compare("core_spec_count", a.core_spec_count, b.core_spec_count);
  d.compare("restricted_cores_per_gpu", a.restricted_cores_per_gpu, b.restricted_cores_per_gpu);
  d.compare("cpu_spec_list", a.cpu_spec_list, b.cpu_spec_list);
  d.compare("mem_spec_limit", a.mem_spec_limit, b.mem_spec_limit, memory_text);
  d.compare("cpu_bind", a.cpu_bind, b.cpu_bind);
  d.compare("features", a.features, b.features);
  d.compare("gres", a.gres, b.gres);
  d.compare("tres_weights", a.tres_weights, b.tres_weights);
  d.compare("suspend_time", a.suspend_time, b.suspend_time);
}

std::string gpu_service_text(const model::GpuHealth* gpu) {
  if (!gpu || gpu->is_in_service()) return "in service";
  return (gpu->is_quarantined() ? "quarantined: " : "drained: ") + gpu->reason;
}

void compare_node_health(Differences& d, const model::NodeHealth& a, const model::NodeHealth& b) {
  std::set<std::uint32_t> numbers;
  for (const auto* health : {&a, &b})
    for (const model::GpuHealth& gpu : health->gpus) numbers.insert(gpu.number);
  for (const std::uint32_t number : numbers)
    d.compare(fmt::format("gpu{}", number).c_str(), gpu_service_text(a.find_gpu(number)),
              gpu_service_text(b.find_gpu(number)));
  const auto request_text = [](bool is_requested) { return std::string(is_requested ? "requested" : ""); };
  d.compare("check", request_text(a.is_check_requested), request_text(b.is_check_requested));
}

std::vector<std::string_view> crontab_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  for (const auto part : std::views::split(text, '\n')) {
    std::string_view line(part.begin(), part.end());
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    if (!line.empty() && (!line.starts_with('#') || line.starts_with("#SCRON"))) lines.push_back(line);
  }
  return lines;
}

std::string lines_only_in(const std::vector<std::string_view>& lines, const std::vector<std::string_view>& others) {
  std::multiset<std::string_view> unmatched(others.begin(), others.end());
  std::string out;
  for (const std::string_view line : lines)
    if (!unmatched.extract(line) && out.size() <= kValueBytesMax) out += (out.empty() ? "" : "\n") + value_text(line);
  return out;
}

void omit(FieldValues& values, std::initializer_list<const char*> names) {
  for (const char* name : names) values.erase(name);
}

}  // namespace

std::string step_name(const model::Job& job, std::uint32_t slot) {
  if (slot == kBatchStep || slot == kExternStep)
    return model::record_name(job) + (slot == kBatchStep ? ".batch" : ".extern");
  return fmt::format("{}.{}", model::record_name(job), model::number_of_slot(slot));
}

Owner job_owner(const model::Job& job) {
  return {job.request->user_id, job.request->account.str(), job.request->mcs_label.str()};
}

std::vector<Change> job_changes(const model::Job& before, const model::Job& after, std::uint16_t format,
                                bool is_multifactor) {
  // With priority/multifactor, the stored number means nothing unless the job is held or an operator has set it.
  const auto priority_text = [&](const model::Job& job) {
    const bool is_computed = is_multifactor && job.priority != 0 && !job.direct_set_priority;
    return is_computed && follows(format, Rule::names_computed_priority) ? "multifactor" : std::to_string(job.priority);
  };
  Differences d;
  d.compare("state", job_state_text(before), job_state_text(after));
  d.compare("hold", hold_text(before), hold_text(after));
  if (before.priority != after.priority) d.compare("priority", priority_text(before), priority_text(after));
  d.compare("time_limit", before.time_limit, after.time_limit, minutes_text);
  d.compare("partition", before.partition, after.partition);
  d.compare("dependency", before.dependencies, after.dependencies, model::dependencies_text);
  if (holds_nodes(before) && holds_nodes(after)) d.compare("nodes", before.allocation->nodes, after.allocation->nodes);
  if (before.state.running() && after.state.running()) d.compare("end_time", before.end_time, after.end_time);
  if (before.accrue_time && after.accrue_time && model::is_released(before) && model::is_released(after))
    d.compare("accrue_time", before.accrue_time, after.accrue_time);
  if (before.array && after.array) d.compare("array_throttle", before.array->max_running, after.array->max_running);
  if (before.fed && after.fed) d.compare("clusters", before.fed->clusters, after.fed->clusters);
  if (before.request == after.request) return std::move(d.changes);
  if (follows(format, Rule::continues_jobs)) compare_retry_options(d, *before.request, *after.request);
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(model::job_rule::changes) && !attribute.has(model::job_rule::by_code)) {
      const auto &old = member(*before.request), &value = member(*after.request);
      if (follows(format, Rule{attribute.since}) && old != value)
        d.changes.push_back(
            {attribute.name, attribute_text(attribute.name, old), attribute_text(attribute.name, value)});
    }
  });
  return std::move(d.changes);
}

std::vector<Change> node_changes(const model::Node& before, const model::Node& after) {
  Differences d;
  if (state_without_jobs(before) != state_without_jobs(after))
    d.compare("state", node_state_text(before.state_number()), node_state_text(after.state_number()));
  d.compare("reason", before.reason, after.reason);
  d.compare("comment", before.comment, after.comment);
  d.compare("extra", before.extra, after.extra);
  d.compare("features_active", before.features_active, after.features_active);
  d.compare("instance_id", before.instance_id, after.instance_id);
  d.compare("instance_type", before.instance_type, after.instance_type);
  d.compare("resume_after", before.resume_after, after.resume_after);
  d.compare("next_state", before.next_state, after.next_state, [](std::uint32_t next) {
    if (next == model::node_flag::undrain) return std::string("UNDRAIN");
    return std::string(next == kNoVal32 ? "" : (next & model::node_flag::resume) != 0 ? "RESUME" : "DOWN");
  });
  d.compare("power_action", before.power.action, after.power.action);
  d.compare("reboot_action", before.reboot_action, after.reboot_action);
  d.compare("topology", before.topology.value_or(before.config.topology),
            after.topology.value_or(after.config.topology));
  compare_node_configs(d, before.config, after.config);
  compare_node_health(d, recovery::health_of(before), recovery::health_of(after));
  return std::move(d.changes);
}

std::vector<Change> cluster_changes(const ClusterState& before, const ClusterState& after) {
  Differences d;
  d.compare("drain", before.drain.on, after.drain.on);
  d.compare("drain_reason", before.drain.reason, after.drain.reason);
  d.compare("fair_share_dampening", before.settings.priority.damping, after.settings.priority.damping);
  const model::PowerExceptions &old = before.settings.power.exceptions, &now = after.settings.power.exceptions;
  d.compare("suspend_exc_nodes", old.nodes, now.nodes);
  d.compare("suspend_exc_parts", old.partitions, now.partitions);
  d.compare("suspend_exc_states", old.states, now.states);
  d.compare("routing", before.federation.routing.policy, after.federation.routing.policy, fed::policy_name);
  d.compare("disabled_siblings", before.federation.routing.disabled, after.federation.routing.disabled,
            [&](model::ClusterSet clusters) { return after.federation.names(clusters); });
  d.compare("audit_retention_s", before.audit_trail.limits.retention_s, after.audit_trail.limits.retention_s);
  d.compare("audit_max_size", before.audit_trail.limits.size_mib, after.audit_trail.limits.size_mib, memory_text);
  return std::move(d.changes);
}

std::vector<Change> crontab_changes(std::string_view before, std::string_view after) {
  const auto old = crontab_lines(before), now = crontab_lines(after);
  Change change{"lines", lines_only_in(old, now), lines_only_in(now, old)};
  if (change.before.empty() && change.after.empty()) return {};
  return {std::move(change)};
}

FieldValues object_values(const ClusterState& state, const model::Partition& partition) {
  namespace flag = model::partition_flag;
  constexpr const char* kStates[] = {"INACTIVE", "DOWN", "DRAIN", "UP"};
  static constexpr FlagName kFlags[] = {{flag::is_default, "Default"},
                                        {flag::hidden, "Hidden"},
                                        {flag::no_root, "DisableRootJobs"},
                                        {flag::root_only, "RootOnly"},
                                        {flag::req_resv, "ReqResv"},
                                        {flag::lln, "LLN"},
                                        {flag::exclusive_user, "ExclusiveUser"},
                                        {flag::exclusive_topo, "ExclusiveTopo"}};
  model::Partition without_nodes = partition;
  without_nodes.nodes.clear();
  FieldValues values = field_values(without_nodes, state.format);
  omit(values, {"name", "nodes_text", "state_up", "total_cpus"});
  values["nodes"] = partition.nodes_text;
  values["state"] = kStates[partition.state_up % std::size(kStates)];
  values["flags"] = flags_text(partition.flags, kFlags);
  values["max_time"] = minutes_text(partition.max_time);
  values["default_time"] = minutes_text(partition.default_time);
  values["def_mem_per_cpu"] = memory_text(partition.def_mem_per_cpu);
  values["max_mem_per_cpu"] = memory_text(partition.max_mem_per_cpu);
  if ((partition.max_share & kShareForce) != 0)
    values["max_share"] = fmt::format("FORCE:{}", partition.max_share & ~kShareForce);
  return values;
}

FieldValues object_values(const ClusterState& state, const model::Reservation& reservation) {
  namespace flag = model::resv_flag;
  static constexpr FlagName kFlags[] = {{flag::maint, "MAINT"},
                                        {flag::hourly, "HOURLY"},
                                        {flag::daily, "DAILY"},
                                        {flag::weekday, "WEEKDAY"},
                                        {flag::weekend, "WEEKEND"},
                                        {flag::weekly, "WEEKLY"},
                                        {flag::overlap, "OVERLAP"},
                                        {flag::ignore_jobs, "IGNORE_JOBS"},
                                        {flag::any_nodes, "ANY_NODES"},
                                        {flag::static_nodes, "STATIC"},
                                        {flag::part_nodes, "PART_NODES"},
                                        {flag::spec_nodes, "SPEC_NODES"},
                                        {flag::all_nodes, "ALL_NODES"},
                                        {flag::first_cores, "FIRST_CORES"},
                                        {flag::time_float, "TIME_FLOAT"},
                                        {flag::replace, "REPLACE"},
                                        {flag::flex, "FLEX"},
                                        {flag::replace_down, "REPLACE_DOWN"},
                                        {flag::purge_comp, "PURGE_COMP"},
                                        {flag::no_hold_jobs, "NO_HOLD_JOBS_AFTER_END"},
                                        {flag::magnetic, "MAGNETIC"},
                                        {flag::user_delete, "USER_DELETE"},
                                        {flag::force_start, "FORCE_START"}};
  FieldValues values = field_values(reservation, state.format);
  omit(values, {"id", "version", "name", "user_ids", "account_names", "idle_since"});
  std::vector<model::NodeId> nodes;
  std::uint64_t cores = 0;
  for (const model::ReservedNode& each : reservation.nodes) {
    nodes.push_back(each.node);
    for (const std::uint64_t mask : each.cores) cores += static_cast<std::uint64_t>(std::popcount(mask));
  }
  values["nodes"] = node_list(state, nodes);
  values["cores"] = value_text(cores);
  values["flags"] = flags_text(reservation.flags, kFlags);
  values["duration"] = minutes_text(reservation.duration);
  if (reservation.has(flag::time_float)) values["start"] = fmt::format("now+{}", reservation.start.v);
  return values;
}

FieldValues object_values(const ClusterState&, const model::Trigger& trigger) {
  namespace event = model::trigger_event;
  constexpr const char* kTargets[] = {"", "job", "node", "slurmctld", "slurmdbd", "database", "front_end", "other"};
  static constexpr FlagName kEvents[] = {{event::up, "up"},
                                         {event::down, "down"},
                                         {event::fail, "fail"},
                                         {event::time, "time"},
                                         {event::fini, "fini"},
                                         {event::reconfig, "reconfig"},
                                         {event::idle, "idle"},
                                         {event::drained, "drained"},
                                         {event::draining, "draining"},
                                         {event::resume, "resume"},
                                         {event::burst_buffer, "burst_buffer"},
                                         {event::primary_failed, "primary_slurmctld_failure"},
                                         {event::primary_back, "primary_slurmctld_resumed_operation"},
                                         {event::primary_leads, "primary_slurmctld_resumed_control"},
                                         {event::primary_records_full, "primary_slurmctld_acct_buffer_full"},
                                         {event::backup_failed, "backup_slurmctld_failure"},
                                         {event::backup_back, "backup_slurmctld_resumed_operation"},
                                         {event::backup_leads, "backup_slurmctld_assumed_control"},
                                         {event::database_daemon_failed, "primary_slurmdbd_failure"},
                                         {event::database_daemon_back, "primary_slurmdbd_resumed_operation"},
                                         {event::database_failed, "primary_database_failure"},
                                         {event::database_back, "primary_database_resumed_operation"}};
  return {{"target", kTargets[static_cast<std::size_t>(trigger.target) % std::size(kTargets)]},
          {"target_id", trigger.target_id},
          {"events", flags_text(trigger.events, kEvents)},
          {"offset", std::to_string(trigger.offset_s())},
          {"permanent", value_text(trigger.kept())},
          {"program", trigger.program}};
}

}  // namespace flurm::state::audit

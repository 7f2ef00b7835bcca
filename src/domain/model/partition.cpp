// model/partition.cpp — the stored form of partitions and settings.
// Field order is the stored format: new fields go last, with since(<format of the state>); see model/format.hpp.
#include "model/partition.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "model/format.hpp"

namespace flurm::model {

std::vector<Topology> topologies_of(const Settings& settings) {
  std::vector<Topology> out = settings.topologies;
  if (out.empty()) out.emplace_back();
  if (!settings.switches.empty() && (settings.topologies.empty() || out.front().kind == Topology::Kind::tree)) {
    out.front().kind = Topology::Kind::tree;
    out.front().switches = settings.switches;
  }
  return out;
}

bool FeatureRule::changes(std::string_view feature) const {
  return std::binary_search(changeable.begin(), changeable.end(), feature);
}

bool FeatureRule::lets_boot(const JobRequest& request) const {
  return boot_users.empty() || std::ranges::any_of(boot_users, [&](const std::string& user) {
           return user == request.user_name || user == std::to_string(request.user_id);
         });
}

void fields(codec::Archive& ar, Partition& p) {
  ar("name", p.name);
  ar("nodes_text", p.nodes_text);
  ar("nodesets", p.nodesets);
  ar("nodes", p.nodes);
  ar("flags", p.flags);
  ar("state_up", p.state_up);
  ar("max_time", p.max_time);
  ar("default_time", p.default_time);
  ar("max_nodes", p.max_nodes);
  ar("min_nodes", p.min_nodes);
  ar("max_cpus_per_node", p.max_cpus_per_node);
  ar("max_cpus_per_socket", p.max_cpus_per_socket);
  ar("def_mem_per_cpu", p.def_mem_per_cpu);
  ar("max_mem_per_cpu", p.max_mem_per_cpu);
  ar("max_share", p.max_share);
  ar("over_time_limit", p.over_time_limit);
  ar("preempt_mode", p.preempt_mode);
  ar("priority_job_factor", p.priority_job_factor);
  ar("priority_tier", p.priority_tier);
  ar("cr_type", p.cr_type);
  ar("grace_time", p.grace_time);
  ar("resume_timeout", p.resume_timeout);
  ar("suspend_timeout", p.suspend_timeout);
  ar("suspend_time", p.suspend_time);
  ar("cpu_bind", p.cpu_bind);
  ar("allow_accounts", p.allow_accounts);
  ar("allow_groups", p.allow_groups);
  ar("allow_alloc_nodes", p.allow_alloc_nodes);
  ar("allow_qos", p.allow_qos);
  ar("qos", p.qos);
  ar("alternate", p.alternate);
  ar("deny_accounts", p.deny_accounts);
  ar("deny_qos", p.deny_qos);
  ar("billing_weights", p.billing_weights);
  ar("job_defaults", p.job_defaults);
  ar("total_nodes", p.total_nodes);
  ar("total_cpus", p.total_cpus);
  ar("topology", p.topology, codec::since(11));
  ar("power_down_on_idle", p.power_down_on_idle, codec::since(12));
}

void fields(codec::Archive& ar, PriorityRule& r) {
  ar("age", r.age);
  ar("job_size", r.job_size);
  ar("partition", r.partition);
  ar("tres", r.tres);
  ar("max_age_s", r.max_age_s);
  ar("calc_period_s", r.calc_period_s);
  // Controllers of earlier formats bill MAX_TRES_GRES as MAX_TRES, and all must compute the same usage.
  auto flags = static_cast<std::uint16_t>(ar.version() >= 15 ? r.flags : r.flags & ~model::kMaxTresGres);
  ar("flags", flags);
  if (ar.fills()) r.flags = flags;
  ar("favor_small", r.favor_small);
  ar("half_life_s", r.half_life_s);
  ar("usage_reset", r.usage_reset);
  ar("fair_share", r.fair_share);
  ar("association", r.association);
  ar("qos", r.qos);
  ar("damping", r.damping);
}

void fields(codec::Archive& ar, PreemptRule& r) {
  ar("by", r.by);
  ar("mode", r.mode);
  ar("exempt_s", r.exempt_s);
  ar("youngest_first", r.youngest_first);
  ar("strict_order", r.strict_order);
  ar("reorder_count", r.reorder_count);
  ar("send_user_signal", r.send_user_signal);
  ar("time_slice_s", r.time_slice_s);
  ar("min_exempt_priority", r.min_exempt_priority, codec::since(15));
  ar("priority_flag", r.priority_flag, codec::since(15));
  ar("reclaims_licenses", r.reclaims_licenses, codec::since(19));
}

void fields(codec::Archive& ar, PowerExceptions& e) {
  ar("nodes", e.nodes);
  ar("partitions", e.partitions);
  ar("states", e.states);
}

void fields(codec::Archive& ar, PowerRule& r) {
  ar("enabled", r.enabled);
  ar("idle_on_suspend", r.idle_on_suspend);
  ar("requeue_on_failure", r.requeue_on_failure);
  ar("cloud_dns", r.cloud_dns);
  ar("suspend_timeout_s", r.suspend_timeout_s);
  ar("exceptions", r.exceptions);
  ar("is_manual", r.is_manual, codec::since(17));
}

void fields(codec::Archive& ar, FeatureRule& r) {
  ar("changeable", r.changeable);
  ar("exclusive", r.exclusive);
  ar("boot_users", r.boot_users);
  ar("boot_time_s", r.boot_time_s);
  ar("cycles_cloud_nodes", r.cycles_cloud_nodes, codec::since(15));
}

void fields(codec::Archive& ar, Settings& s) {
  ar("cluster_name", s.cluster_name);
  ar("slurm_user", s.slurm_user);
  ar("first_job_id", s.first_job_id);
  ar("max_job_id", s.max_job_id);
  ar("max_job_count", s.max_job_count);
  ar("max_array_size", s.max_array_size);
  ar("min_job_age_s", s.min_job_age_s);
  ar("kill_wait_s", s.kill_wait_s);
  ar("over_time_limit", s.over_time_limit);
  ar("batch_start_timeout_s", s.batch_start_timeout_s);
  ar("return_to_service", s.return_to_service);
  ar("job_requeue", s.job_requeue);
  ar("kill_on_bad_exit", s.kill_on_bad_exit);
  ar("enforce_part_limits", s.enforce_part_limits);
  ar("def_mem_per_cpu", s.def_mem_per_cpu);
  ar("max_mem_per_cpu", s.max_mem_per_cpu);
  ar("max_tasks_per_node", s.max_tasks_per_node);
  ar("licenses", s.licenses);
  ar("select_linear", s.select_linear);
  ar("cr_type", s.cr_type);
  ar("multifactor", s.multifactor);
  ar("max_batch_requeue", s.max_batch_requeue);
  ar("backfill", s.backfill);
  ar("requeue_exit", s.requeue_exit);
  ar("requeue_exit_hold", s.requeue_exit_hold);
  ar("kill_invalid_dependency", s.kill_invalid_dependency);
  ar("ignore_prefer_validation", s.ignore_prefer_validation);
  if (ar.version() < kOldestFormat) return;
  ar("priority", s.priority);
  ar("prolog_at_start", s.prolog_at_start);
  ar("extern_step", s.extern_step);
  ar("gres_types", s.gres_types);
  ar("counted_gres", s.counted_gres);
  ar("requeue_wait_s", s.requeue_wait_s);
  ar("controller_prolog", s.controller_prolog);
  ar("controller_epilog", s.controller_epilog);
  ar("reboot_timeout_s", s.reboot_timeout_s);
  ar("switches", s.switches);
  ar("topology_optional", s.topology_optional);
  ar("switch_wait_max_s", s.switch_wait_max_s);
  ar("enforce", s.enforce);
  ar("track_wckey", s.track_wckey);
  ar("accounting", s.accounting);
  ar("store_script", s.store_script);
  ar("store_environment", s.store_environment);
  ar("reports_max", s.reports_max);
  ar("mcs_select", s.mcs_select);
  ar("preempt", s.preempt);
  ar("step_port_min", s.step_port_min);
  ar("step_port_max", s.step_port_max);
  ar("step_ports_by_default", s.step_ports_by_default);
  ar("topologies", s.topologies, codec::since(11));
  ar("suspend_time", s.suspend_time, codec::since(11));
  ar("logs_completions", s.logs_completions, codec::since(12));
  ar("power", s.power, codec::since(12));
  ar("features", s.features, codec::since(12));
  ar("pack_serial_at_end", s.pack_serial_at_end, codec::since(12));
  ar("spec_cores_first", s.spec_cores_first, codec::since(12));
  ar("time_min_as_soft_limit", s.time_min_as_soft_limit, codec::since(12));
  ar("logs_starts", s.logs_starts, codec::since(13));
  ar("shares_span_devices", s.shares_span_devices, codec::since(15));
  ar("counts_whole_nodes", s.priority.counts_whole_nodes, codec::since(15));
  ar("remote_singletons", s.remote_singletons, codec::since(15));
  ar("allow_zero_licenses", s.allow_zero_licenses, codec::since(15));
  ar("fuzzy_licenses", s.fuzzy_licenses, codec::since(15));
  ar("reserves_for_subaccounts", s.reserves_for_subaccounts, codec::since(15));
  ar("node_sets", s.node_sets, codec::since(15));
  ar("extra_constraints", s.extra_constraints, codec::since(15));
  ar("dragonfly", s.dragonfly, codec::since(15));
  ar("imex_channels", s.imex_channels, codec::since(15));
  ar("ranks_by_topology", s.ranks_by_topology, codec::since(15));
  ar("def_cpu_per_gpu", s.def_cpu_per_gpu, codec::since(15));
  ar("def_mem_per_gpu", s.def_mem_per_gpu, codec::since(15));
  ar("digest", s.digest, codec::since(17));
  ar("resources", s.resources, codec::since(19));
  ar("node_epilog", s.node_epilog, codec::since(kSafeDefaults));
  ar("records_recent_use", s.records_recent_use, codec::since(kSafeDefaults));
}

void fields(codec::Archive& ar, NodeSet& set) {
  ar("name", set.name);
  ar("nodes", set.nodes);
  ar("feature", set.feature);
}

void fields(codec::Archive& ar, BarredUsers& barred) {
  ar("partition", barred.partition);
  ar("groups", barred.groups);
  ar("uids", barred.uids);
}

}  // namespace flurm::model

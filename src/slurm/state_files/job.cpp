// state_files/job.cpp — fields in the order of the file, with the releases that have them.
#include "state_files/job.hpp"

#include "base/slurm_releases.hpp"

namespace flurm::slurmstate {

using codec::Archive, codec::between, codec::since, codec::until;

namespace {

constexpr std::uint16_t kDetailsMark = 0xdddd, kStepMark = 0xbbbb;

/// The mark where something follows, else 0.
bool follows(Archive& ar, bool present, std::uint16_t mark) {
  std::uint16_t found = present ? mark : 0;
  ar("mark", found);
  if (found != 0 && found != mark) ar.reject("unexpected marker value");
  return found == mark;
}

template <class T>
void behind_mark(Archive& ar, const char* name, std::optional<T>& value, std::uint16_t mark) {
  if (follows(ar, value.has_value(), mark)) ar(name, ar.fills() ? value.emplace() : *value);
}

void marked_steps(Archive& ar, std::vector<Step>& steps) {
  for (std::size_t i = 0; follows(ar, i < steps.size(), kStepMark); ++i)
    ar("steps", ar.fills() ? steps.emplace_back() : steps[i]);
}

void array_tasks(Archive& ar, std::optional<ArrayTasks>& array) {
  std::uint32_t bits = array ? array->bits : kNoVal32;
  ar("array_bits", bits);
  if (bits == kNoVal32) return;
  if (ar.fills()) array.emplace().bits = bits;
  if (bits != 0) ar("task_id_str", array->task_id_str);
  ar("array_flags", array->array_flags);
  ar("max_run_tasks", array->max_run_tasks);
  ar("tot_run_tasks", array->tot_run_tasks);
  ar("min_exit_code", array->min_exit_code);
  ar("max_exit_code", array->max_exit_code);
  ar("tot_comp_tasks", array->tot_comp_tasks);
}

void job_and_sluid(Archive& ar, Job& m) {
  ar("sluid", m.sluid, since(wire::v25_11));
  ar("job_id", m.job_id, since(wire::v25_11));
  ar("step_id", codec::unused(kNoVal32), since(wire::v25_11));
  ar("step_het_comp", codec::unused(kNoVal32), since(wire::v25_11));
}

}  // namespace

void fields(Archive& ar, LimitSet& m) {
  ar("qos", m.qos);
  ar("time", m.time);
  ar("tres", m.tres);
}

void fields(Archive& ar, Siblings& m) {
  ar("cluster_lock", m.cluster_lock);
  ar("origin_str", m.origin_str);
  ar("siblings_active", m.siblings_active);
  ar("siblings_active_str", m.siblings_active_str);
  ar("siblings_viable", m.siblings_viable);
  ar("siblings_viable_str", m.siblings_viable_str);
}

void fields(Archive& ar, Identity& m) {
  ar("uid", m.uid);
  ar("gid", m.gid);
  ar("pw_name", m.pw_name);
  ar("pw_gecos", m.pw_gecos);
  ar("pw_dir", m.pw_dir);
  ar("pw_shell", m.pw_shell);
  ar("gids", m.gids);
  ar("gr_names", m.gr_names);
}

void fields(Archive& ar, Dependency& m) {
  ar("array_task_id", m.array_task_id);
  ar("depend_type", m.depend_type);
  ar("depend_flags", m.depend_flags);
  ar("depend_state", m.depend_state);
  ar("depend_time", m.depend_time);
  ar("job_id", m.job_id);
  ar("parsed_array_task_id", m.parsed_array_task_id, since(wire::v25_11));
  ar("singleton_bits", m.singleton_bits);
}

namespace {

void until_24_05(Archive& ar, Details& m) {
  ar("orig_min_cpus", m.orig_min_cpus);
  ar("orig_max_cpus", m.orig_max_cpus);
  ar("min_nodes", m.min_nodes);
  ar("max_nodes", m.max_nodes);
  ar("num_tasks", m.num_tasks);
  ar("acctg_freq", m.acctg_freq);
  ar("contiguous", m.contiguous);
  ar("core_spec", m.core_spec);
  ar("orig_cpus_per_task", m.orig_cpus_per_task);
  ar("nice", m.nice);
  ar("ntasks_per_node", m.ntasks_per_node);
  ar("requeue", m.requeue);
  ar("task_dist", m.task_dist);
  ar("share_res", m.share_res);
  ar("whole_node", m.whole_node);
  ar("cpu_bind", m.cpu_bind);
  ar("cpu_bind_type", m.cpu_bind_type);
  ar("mem_bind", m.mem_bind);
  ar("mem_bind_type", m.mem_bind_type);
  ar("plane_size", m.plane_size, until(wire::v24_05));
  ar("open_mode", m.open_mode);
  ar("overcommit", m.overcommit);
  ar("prolog_running", m.prolog_running);
  ar("orig_pn_min_cpus", m.orig_pn_min_cpus);
  ar("orig_pn_min_memory", m.orig_pn_min_memory);
  ar("pn_min_tmp_disk", m.pn_min_tmp_disk);
  ar("cpu_freq_min", m.cpu_freq_min);
  ar("cpu_freq_max", m.cpu_freq_max);
  ar("cpu_freq_gov", m.cpu_freq_gov);
  ar("begin_time", m.begin_time);
  ar("accrue_time", m.accrue_time);
  ar("submit_time", m.submit_time);
  ar("req_nodes", m.req_nodes);
  ar("exc_nodes", m.exc_nodes);
  ar("features", m.features);
  ar("cluster_features", m.cluster_features);
  ar("prefer", m.prefer);
  ar("features_use", m.features_use);
  ar("job_size_bitmap", m.job_size_bitmap, since(wire::v23_02));
  ar("depend_list", m.depend_list);
  ar("dependency", m.dependency);
  ar("orig_dependency", m.orig_dependency);
  ar("std_err", m.std_err);
  ar("std_in", m.std_in);
  ar("std_out", m.std_out);
  ar("submit_line", m.submit_line);
  ar("work_dir", m.work_dir);
  ar("mc", codec::present_u8(m.mc, 0xff));
  ar("argv", m.argv);
  ar("env_sup", m.env_sup);
  ar("cron_entry", codec::present_u8(m.cron_entry));
  ar("env_hash", m.env_hash);
  ar("script_hash", m.script_hash);
  ar("segment_size", m.segment_size, since(wire::v24_05));
  ar("resv_port_cnt", m.resv_port_cnt, since(wire::v24_05));
}

void since_24_11(Archive& ar, Details& m) {
  ar("accrue_time", m.accrue_time);
  ar("begin_time", m.begin_time);
  ar("cluster_features", m.cluster_features);
  ar("cpu_freq_gov", m.cpu_freq_gov);
  ar("cpu_freq_max", m.cpu_freq_max);
  ar("cpu_freq_min", m.cpu_freq_min);
  ar("dependency", m.dependency);
  ar("job_size_bitmap", m.job_size_bitmap);
  ar("nice", m.nice);
  ar("ntasks_per_node", m.ntasks_per_node);
  ar("ntasks_per_tres", m.ntasks_per_tres);
  ar("requeue", m.requeue);
  ar("segment_size", m.segment_size, since(wire::v25_05));
  ar("submit_time", m.submit_time);
  ar("work_dir", m.work_dir);
  ar("min_cpus", m.min_cpus, since(wire::v26_05));
  ar("orig_min_cpus", m.orig_min_cpus);
  ar("max_cpus", m.max_cpus, since(wire::v26_05));
  ar("orig_max_cpus", m.orig_max_cpus);
  ar("min_nodes", m.min_nodes);
  ar("max_nodes", m.max_nodes);
  ar("num_tasks", m.num_tasks);
  ar("acctg_freq", m.acctg_freq);
  ar("contiguous", m.contiguous);
  ar("core_spec", m.core_spec);
  ar("cpus_per_task", m.cpus_per_task, since(wire::v26_05));
  ar("orig_cpus_per_task", m.orig_cpus_per_task);
  ar("task_dist", m.task_dist);
  ar("share_res", m.share_res);
  ar("whole_node", m.whole_node);
  ar("cpu_bind", m.cpu_bind);
  ar("cpu_bind_type", m.cpu_bind_type);
  ar("mem_bind", m.mem_bind);
  ar("mem_bind_type", m.mem_bind_type);
  ar("mem_update_delay", m.mem_update_delay, since(wire::v26_05));
  ar("mem_update_margin", m.mem_update_margin, since(wire::v26_05));
  ar("open_mode", m.open_mode);
  ar("overcommit", m.overcommit);
  ar("prolog_running", m.prolog_running);
  ar("pn_min_cpus", m.pn_min_cpus, since(wire::v26_05));
  ar("orig_pn_min_cpus", m.orig_pn_min_cpus);
  ar("pn_min_memory", m.pn_min_memory, since(wire::v26_05));
  ar("pn_min_memory_pre_resize", m.pn_min_memory_pre_resize, since(wire::v26_05));
  ar("orig_pn_min_memory", m.orig_pn_min_memory);
  ar("oom_kill_step", m.oom_kill_step);
  ar("pn_min_tmp_disk", m.pn_min_tmp_disk);
  ar("req_nodes", m.req_nodes);
  ar("resv_req", m.resv_req, since(wire::v25_05));
  ar("exc_nodes", m.exc_nodes);
  ar("features", m.features);
  ar("prefer", m.prefer);
  ar("features_use", m.features_use);
  ar("depend_list", m.depend_list);
  ar("orig_dependency", m.orig_dependency);
  ar("std_err", m.std_err);
  ar("std_in", m.std_in);
  ar("std_out", m.std_out);
  ar("submit_line", m.submit_line);
  ar("mc", codec::present_u8(m.mc, 0xff));
  ar("argv", m.argv);
  ar("env_sup", m.env_sup);
  ar("cron_entry", codec::present_u8(m.cron_entry));
  ar("env_hash", m.env_hash);
  ar("script_hash", m.script_hash);
  ar("segment_size", m.segment_size, between(wire::v24_11, wire::v25_05));
  ar("resv_port_cnt", m.resv_port_cnt);
  ar("qos_req", m.qos_req);
  ar("x11", m.x11);
  ar("x11_magic_cookie", m.x11_magic_cookie);
  ar("x11_target", m.x11_target);
  ar("x11_target_port", m.x11_target_port);
}

}  // namespace

void fields(Archive& ar, Details& m) { ar.version() < wire::v24_11 ? until_24_05(ar, m) : since_24_11(ar, m); }

namespace {

void until_24_05(Archive& ar, Job& m) {
  ar("array_job_id", m.array_job_id);
  ar("array_task_id", m.array_task_id);
  array_tasks(ar, m.array);
  ar("assoc_id", m.assoc_id);
  ar("batch_features", m.batch_features);
  ar("container", m.container);
  ar("container_id", m.container_id, since(wire::v23_02));
  ar("delay_boot", m.delay_boot);
  ar("failed_node", m.failed_node, since(wire::v23_02));
  ar("job_id", m.job_id);
  ar("user_id", m.user_id);
  ar("group_id", m.group_id);
  ar("time_limit", m.time_limit);
  ar("time_min", m.time_min);
  ar("priority", m.priority);
  ar("alloc_sid", m.alloc_sid);
  ar("total_cpus", m.total_cpus);
  ar("total_nodes", m.total_nodes);
  ar("cpu_cnt", m.cpu_cnt);
  ar("exit_code", m.exit_code);
  ar("derived_ec", m.derived_ec);
  ar("db_index", m.db_index);
  ar("resv_id", m.resv_id);
  ar("next_step_id", m.next_step_id);
  ar("het_job_id", m.het_job_id);
  ar("het_job_id_set", m.het_job_id_set);
  ar("het_job_offset", m.het_job_offset);
  ar("qos_id", m.qos_id);
  ar("req_switch", m.req_switch);
  ar("wait4switch", m.wait4switch);
  ar("profile", m.profile);
  ar("db_flags", m.db_flags);
  ar("last_sched_eval", m.last_sched_eval);
  ar("preempt_time", m.preempt_time);
  ar("prolog_launch_time", m.prolog_launch_time, since(wire::v23_11));
  ar("start_time", m.start_time);
  ar("end_time", m.end_time);
  ar("end_time_exp", m.end_time_exp);
  ar("suspend_time", m.suspend_time);
  ar("pre_sus_time", m.pre_sus_time);
  ar("resize_time", m.resize_time);
  ar("tot_sus_time", m.tot_sus_time);
  ar("deadline", m.deadline);
  ar("site_factor", m.site_factor);
  ar("direct_set_prio", m.direct_set_prio);
  ar("job_state", m.job_state);
  ar("kill_on_node_fail", m.kill_on_node_fail);
  ar("batch_flag", m.batch_flag);
  ar("mail_type", m.mail_type);
  ar("state_reason", m.state_reason);
  ar("state_reason_prev_db", m.state_reason_prev_db);
  ar("reboot", m.reboot);
  ar("restart_cnt", m.restart_cnt);
  ar("wait_all_nodes", m.wait_all_nodes);
  ar("warn_flags", m.warn_flags);
  ar("warn_signal", m.warn_signal);
  ar("warn_time", m.warn_time);
  ar("limit_set", m.limit_set);
  ar("state_desc", m.state_desc);
  ar("resp_host", m.resp_host);
  ar("alloc_resp_port", m.alloc_resp_port);
  ar("other_port", m.other_port);
  ar("resv_ports", m.resv_ports, since(wire::v24_05));
  ar("resv_port_cnt", m.resv_port_cnt, since(wire::v24_05));
  ar("power_flags", m.power_flags);
  ar("start_protocol_ver", m.start_protocol_ver);
  ar("billable_tres", m.billable_tres);
  if (m.job_state & Job::completing) ar("nodes_completing", m.nodes_completing);
  if (m.state_reason == Job::waits_for_prolog) ar("nodes_pr", m.nodes_pr);
  ar("nodes", m.nodes);
  ar("node_cnt", m.node_cnt, since(wire::v24_05));
  ar("node_bitmap", m.node_bitmap, since(wire::v24_05));
  ar("partition", m.partition);
  ar("name", m.name);
  ar("user_name", m.user_name);
  ar("wckey", m.wckey);
  ar("alloc_node", m.alloc_node);
  ar("account", m.account);
  ar("admin_comment", m.admin_comment);
  ar("comment", m.comment);
  ar("extra", m.extra, since(wire::v23_02));
  ar("gres_used", m.gres_used);
  ar("network", m.network);
  ar("licenses", m.licenses);
  ar("lic_req", m.lic_req, since(wire::v23_02));
  ar("mail_user", m.mail_user);
  ar("mcs_label", m.mcs_label);
  ar("resv_name", m.resv_name);
  ar("batch_host", m.batch_host);
  ar("burst_buffer", m.burst_buffer);
  ar("burst_buffer_state", m.burst_buffer_state);
  ar("system_comment", m.system_comment);
  ar("select_plugin_id", m.select_plugin_id);
  ar("switch_jobinfo", codec::bytes(m.switch_jobinfo), since(wire::v24_05));
  wire::job_resources(ar, m.job_resrcs);
  ar("spank_job_env", m.spank_job_env);
  ar("gres_list_req", codec::counted<std::uint16_t>(m.gres_list_req));
  ar("gres_list_alloc", codec::counted<std::uint16_t>(m.gres_list_alloc));
  behind_mark(ar, "details", m.details, kDetailsMark);
  marked_steps(ar, m.steps);
  ar("bit_flags", m.bit_flags);
  ar("tres_alloc_str", m.tres_alloc_str);
  ar("tres_fmt_alloc_str", m.tres_fmt_alloc_str);
  ar("tres_req_str", m.tres_req_str);
  ar("tres_fmt_req_str", m.tres_fmt_req_str);
  ar("clusters", m.clusters);
  behind_mark(ar, "fed_details", m.fed_details, 1);
  ar("origin_cluster", m.origin_cluster);
  ar("cpus_per_tres", m.cpus_per_tres);
  ar("mem_per_tres", m.mem_per_tres);
  ar("tres_bind", m.tres_bind);
  ar("tres_freq", m.tres_freq);
  ar("tres_per_job", m.tres_per_job);
  ar("tres_per_node", m.tres_per_node);
  ar("tres_per_socket", m.tres_per_socket);
  ar("tres_per_task", m.tres_per_task);
  ar("selinux_context", m.selinux_context);
  ar("identity", codec::present_u8(m.identity), since(wire::v23_11));
}

void since_24_11(Archive& ar, Job& m) {
  job_and_sluid(ar, m);
  ar("account", m.account);
  ar("admin_comment", m.admin_comment);
  ar("alloc_node", m.alloc_node);
  ar("alloc_sid", m.alloc_sid);
  ar("array_job_id", m.array_job_id);
  ar("array_task_id", m.array_task_id);
  ar("assoc_id", m.assoc_id);
  ar("batch_features", m.batch_features);
  ar("batch_flag", m.batch_flag);
  ar("batch_host", m.batch_host);
  ar("bit_flags", m.bit_flags);
  ar("burst_buffer", m.burst_buffer);
  ar("burst_buffer_state", m.burst_buffer_state);
  ar("billable_tres", m.billable_tres);
  ar("comment", m.comment);
  ar("container", m.container);
  ar("container_id", m.container_id);
  ar("container_type", m.container_type, since(wire::v26_05));
  ar("cpus_per_tres", m.cpus_per_tres);
  ar("deadline", m.deadline);
  ar("delay_boot", m.delay_boot);
  ar("derived_ec", m.derived_ec);
  ar("exit_code", m.exit_code);
  ar("extra", m.extra);
  ar("failed_node", m.failed_node);
  ar("fed_details", codec::present_u8(m.fed_details));
  ar("gres_used", m.gres_used);
  ar("group_id", m.group_id);
  ar("het_job_id", m.het_job_id);
  ar("het_job_id_set", m.het_job_id_set);
  ar("het_job_offset", m.het_job_offset);
  ar("job_id", m.job_id, until(wire::v25_11));
  ar("job_state", m.job_state);
  ar("last_sched_eval", m.last_sched_eval);
  ar("licenses", m.licenses);
  ar("licenses_allocated", m.licenses_allocated, since(wire::v25_05));
  ar("mail_type", m.mail_type);
  ar("mail_user", m.mail_user);
  ar("mcs_label", m.mcs_label);
  ar("mem_per_tres", m.mem_per_tres);
  ar("name", m.name);
  ar("network", m.network);
  ar("preempt_time", m.preempt_time);
  ar("pre_sus_time", m.pre_sus_time);
  ar("priority", m.priority);
  ar("profile", m.profile);
  ar("reboot", m.reboot);
  ar("req_switch", m.req_switch);
  ar("resize_time", m.resize_time);
  ar("restart_cnt", m.restart_cnt);
  ar("resv_name", m.resv_name);
  ar("resv_ports", m.resv_ports);
  ar("selinux_context", m.selinux_context);
  ar("site_factor", m.site_factor);
  ar("start_protocol_ver", m.start_protocol_ver);
  ar("state_desc", m.state_desc);
  ar("state_reason", m.state_reason);
  ar("suspend_time", m.suspend_time);
  ar("system_comment", m.system_comment);
  ar("time_min", m.time_min);
  ar("tres_bind", m.tres_bind);
  ar("tres_fmt_alloc_str", m.tres_fmt_alloc_str);
  ar("tres_fmt_req_str", m.tres_fmt_req_str);
  ar("tres_freq", m.tres_freq);
  ar("tres_per_job", m.tres_per_job);
  ar("tres_per_node", m.tres_per_node);
  ar("tres_per_socket", m.tres_per_socket);
  ar("tres_per_task", m.tres_per_task);
  ar("user_id", m.user_id);
  ar("user_name", m.user_name);
  ar("wait4switch", m.wait4switch);
  ar("wckey", m.wckey);
  array_tasks(ar, m.array);
  ar("time_limit", m.time_limit);
  ar("total_cpus", m.total_cpus);
  ar("total_nodes", m.total_nodes);
  ar("cpu_cnt", m.cpu_cnt);
  ar("db_index", m.db_index);
  ar("resv_id", m.resv_id);
  ar("next_step_id", m.next_step_id);
  ar("qos_id", m.qos_id);
  ar("db_flags", m.db_flags);
  ar("prolog_launch_time", m.prolog_launch_time);
  ar("start_time", m.start_time);
  ar("end_time", m.end_time);
  ar("end_time_exp", m.end_time_exp);
  ar("tot_sus_time", m.tot_sus_time);
  ar("direct_set_prio", m.direct_set_prio);
  ar("epilog_failed", m.epilog_failed, since(wire::v25_11));
  ar("kill_on_node_fail", m.kill_on_node_fail);
  ar("state_reason_prev_db", m.state_reason_prev_db);
  ar("wait_all_nodes", m.wait_all_nodes);
  ar("warn_flags", m.warn_flags);
  ar("warn_signal", m.warn_signal);
  ar("warn_time", m.warn_time);
  ar("limit_set", m.limit_set);
  ar("resp_host", m.resp_host);
  ar("alloc_resp_port", m.alloc_resp_port);
  ar("alloc_tls_cert", m.alloc_tls_cert, since(wire::v25_05));
  ar("other_port", m.other_port);
  ar("resv_port_cnt", m.resv_port_cnt);
  if (m.job_state & Job::completing) ar("nodes_completing", m.nodes_completing);
  if (m.state_reason == Job::waits_for_prolog) ar("nodes_pr", m.nodes_pr);
  if (m.job_state & Job::resizing) ar("nodes_rs", m.nodes_rs, since(wire::v26_05));
  ar("nodes", m.nodes);
  ar("node_cnt", m.node_cnt);
  ar("node_bitmap", m.node_bitmap, until(wire::v26_05));
  ar("partition", m.partition);
  ar("lic_req", m.lic_req);
  ar("select_plugin_id", m.select_plugin_id, until(wire::v25_05));
  ar("switch_jobinfo", codec::bytes(m.switch_jobinfo));
  ar("topology_jobinfo", codec::bytes(m.topology_jobinfo), since(wire::v25_11));
  wire::job_resources(ar, m.job_resrcs);
  ar("spank_job_env", m.spank_job_env);
  ar("gres_list_req", codec::counted<std::uint16_t>(m.gres_list_req));
  ar("gres_list_alloc", codec::counted<std::uint16_t>(m.gres_list_alloc));
  ar("details", codec::present_u8(m.details));
  ar("steps", m.steps);
  ar("tres_alloc_str", m.tres_alloc_str);
  ar("tres_req_str", m.tres_req_str);
  ar("clusters", m.clusters);
  ar("origin_cluster", m.origin_cluster);
  ar("identity", codec::present_u8(m.identity));
}

}  // namespace

void fields(Archive& ar, Job& m) { ar.version() < wire::v24_11 ? until_24_05(ar, m) : since_24_11(ar, m); }

}  // namespace flurm::slurmstate

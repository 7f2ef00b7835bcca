// state_files/cluster.cpp — fields in the order of the file, with the releases that have them.
#include "state_files/cluster.hpp"

#include "base/slurm_releases.hpp"

namespace flurm::slurmstate {

using codec::Archive, codec::between, codec::since, codec::until;

namespace {

void device_groups(Archive& ar, NodeGres& m) {
  ar("topo", codec::counted<std::uint16_t>(m.topo));
  ar("topo_gres_cnt_alloc", m.topo_gres_cnt_alloc);
  ar("topo_gres_cnt_avail", m.topo_gres_cnt_avail);
  ar("topo_type_id", m.topo_type_id);
  ar("topo_type_name", m.topo_type_name);
}

}  // namespace

void fields(Archive& ar, DeviceGroup& m) {
  ar("core_bitmap", m.core_bitmap);
  ar("gres_bitmap", m.gres_bitmap);
  ar("res_core_bitmap", m.res_core_bitmap, since(wire::v24_05));
}

void fields(Archive& ar, NodeGres& m) {
  ar("magic", m.magic);
  ar("plugin_id", m.plugin_id);
  ar("config_flags", m.config_flags, since(wire::v23_02));
  ar("gres_cnt_avail", m.gres_cnt_avail);
  ar("gres_bitmap_size", m.gres_bitmap_size);
  if (ar.version() >= wire::v23_02) device_groups(ar, m);
}

void fields(Archive& ar, LoginNode& m) {
  ar("protocol_version", m.protocol_version);
  ar("last_update", m.last_update);
  ar("hostname", m.hostname);
  ar("nodeaddr", m.nodeaddr);
  ar("port", m.port, since(wire::v25_05));
}

void fields(Archive& ar, Node& m) {
  ar("index", m.index, since(wire::v26_05));
  ar("cert_last_renewal", m.cert_last_renewal, since(wire::v25_05));
  ar("cert_token", m.cert_token, since(wire::v24_11));
  ar("comm_name", m.comm_name);
  ar("name", m.name);
  ar("node_hostname", m.node_hostname);
  ar("comment", m.comment);
  ar("extra", m.extra);
  ar("reason", m.reason);
  ar("features", m.features);
  ar("features_act", m.features_act);
  ar("gres", m.gres);
  ar("instance_id", m.instance_id, since(wire::v23_11));
  ar("instance_type", m.instance_type, since(wire::v23_11));
  ar("cpu_spec_list", m.cpu_spec_list);
  ar("next_state", m.next_state);
  ar("node_state", m.node_state);
  ar("cpu_bind", m.cpu_bind);
  ar("suspend_time", m.suspend_time, since(wire::v26_05));
  ar("cpus", m.cpus);
  ar("boards", m.boards);
  ar("tot_cores", m.tot_cores, since(wire::v25_05));
  ar("tot_sockets", m.tot_sockets);
  ar("cores", m.cores);
  ar("core_spec_cnt", m.core_spec_cnt);
  ar("mem_spec_limit", m.mem_spec_limit, since(wire::v24_11));
  ar("threads", m.threads);
  ar("real_memory", m.real_memory);
  ar("res_cores_per_gpu", m.res_cores_per_gpu, since(wire::v24_05));
  ar("gpu_spec_bitmap", m.gpu_spec_bitmap, since(wire::v24_05));
  ar("tmp_disk", m.tmp_disk);
  ar("topology_str", m.topology_str, since(wire::v25_05));
  ar("topology_orig_str", m.topology_orig_str, between(wire::v25_11, wire::v26_05));
  ar("reason_uid", m.reason_uid);
  ar("reason_time", m.reason_time);
  ar("resume_after", m.resume_after, since(wire::v23_02));
  ar("boot_req_time", m.boot_req_time);
  ar("power_save_req_time", m.power_save_req_time);
  ar("last_busy", m.last_busy, since(wire::v24_05));
  ar("last_response", m.last_response);
  ar("parameters", m.parameters, since(wire::v25_11));
  ar("port", m.port, since(wire::v23_11));
  ar("power_action_name", m.power_action_name, since(wire::v26_05));
  ar("protocol_version", m.protocol_version);
  ar("threads_per_core", m.threads_per_core, since(wire::v24_05));
  ar("mcs_label", m.mcs_label);
  ar("gres_list", codec::counted<std::uint16_t>(m.gres_list));
  ar("weight", m.weight);
}

void fields(Archive& ar, Partition& m) {
  ar("cpu_bind", m.cpu_bind);
  ar("name", m.name);
  ar("grace_time", m.grace_time);
  ar("max_time", m.max_time);
  ar("default_time", m.default_time);
  ar("max_cpus_per_node", m.max_cpus_per_node);
  ar("max_cpus_per_socket", m.max_cpus_per_socket, since(wire::v23_02));
  ar("max_nodes", m.max_nodes);
  ar("min_nodes", m.min_nodes);
  ar("flags", codec::as<std::uint16_t>(m.flags), until(wire::v24_05));
  ar("flags", m.flags, since(wire::v24_05));
  ar("max_share", m.max_share);
  ar("over_time_limit", m.over_time_limit);
  ar("preempt_mode", m.preempt_mode);
  ar("priority_job_factor", m.priority_job_factor);
  ar("priority_tier", m.priority_tier);
  ar("state_up", m.state_up);
  ar("cr_type", m.cr_type);
  ar("allow_accounts", m.allow_accounts);
  ar("allow_groups", m.allow_groups);
  ar("allow_qos", m.allow_qos);
  ar("qos", m.qos);
  ar("allow_alloc_nodes", m.allow_alloc_nodes);
  ar("alternate", m.alternate);
  ar("deny_accounts", m.deny_accounts);
  ar("deny_qos", m.deny_qos);
  ar("nodes", m.nodes);
  ar("topology_name", m.topology_name, since(wire::v25_05));
}

void fields(Archive& ar, Reservation& m) {
  ar("accounts", m.accounts);
  ar("burst_buffer", m.burst_buffer);
  ar("comment", m.comment, since(wire::v23_02));
  ar("core_cnt", m.core_cnt);
  ar("end_time", m.end_time);
  ar("features", m.features);
  ar("flags", m.flags);
  ar("licenses", m.licenses);
  ar("max_start_delay", m.max_start_delay);
  ar("name", m.name);
  ar("node_cnt", m.node_cnt);
  ar("node_list", m.node_list);
  ar("partition", m.partition);
  ar("purge_comp_time", m.purge_comp_time);
  ar("resv_watts", m.resv_watts, until(wire::v25_11));
  ar("start_time_first", m.start_time_first);
  ar("tres_fmt_str", m.tres_fmt_str);
  ar("users", m.users);
  ar("groups", m.groups);
  ar("qos", m.qos, since(wire::v25_11));
  ar("allowed_parts", m.allowed_parts, since(wire::v25_11));
  ar("assoc_list", m.assoc_list);
  ar("boot_time", m.boot_time);
  wire::job_resources(ar, m.core_resrcs);
  ar("duration", m.duration);
  ar("resv_id", m.resv_id);
  ar("start_time_prev", m.start_time_prev);
  ar("start_time", m.start_time);
  ar("idle_start_time", m.idle_start_time);
  ar("tres_str", m.tres_str);
  ar("ctld_flags", m.ctld_flags);
  ar("gres_list_alloc", codec::counted<std::uint16_t>(m.gres_list_alloc), since(wire::v23_11));
}

void fields(Archive& ar, Trigger& m) {
  ar("ctld_failure", m.ctld_failure);
  ar("bu_ctld_failure", m.bu_ctld_failure);
  ar("dbd_failure", m.dbd_failure);
  ar("db_failure", m.db_failure);
  ar("flags", m.flags);
  ar("trig_id", m.trig_id);
  ar("res_type", m.res_type);
  ar("res_id", m.res_id);
  ar("trig_type", m.trig_type);
  ar("trig_time", m.trig_time);
  ar("user_id", m.user_id);
  ar("group_id", m.group_id);
  ar("program", m.program);
  ar("state", m.state);
}

}  // namespace flurm::slurmstate

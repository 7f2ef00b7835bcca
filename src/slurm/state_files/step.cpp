// state_files/step.cpp — fields in the order of the file, with the releases that have them.
#include "state_files/step.hpp"

#include "base/slurm_releases.hpp"

namespace flurm::slurmstate {

using codec::Archive, codec::since, codec::until;

void fields(Archive& ar, StepSwitch& m) {
  ar("plugin_id", m.plugin_id, until(wire::v23_11));
  ar("data", codec::bytes(m.data), since(wire::v24_11));
}

void fields(Archive& ar, Step& m) {
  ar("step_id", m.step_id);
  ar("step_het_comp", m.step_het_comp);
  ar("cyclic_alloc", m.cyclic_alloc, until(wire::v26_05));
  ar("srun_pid", m.srun_pid);
  ar("port", m.port);
  ar("cpus_per_task", m.cpus_per_task);
  ar("container", m.container);
  ar("container_id", m.container_id, since(wire::v23_02));
  ar("container_type", m.container_type, since(wire::v26_05));
  ar("resv_port_cnt", m.resv_port_cnt);
  ar("state", m.state);
  ar("start_protocol_ver", m.start_protocol_ver);
  ar("flags", m.flags);
  ar("cpu_alloc_reps", m.cpu_alloc_reps, since(wire::v23_11));
  ar("cpu_alloc_values", m.cpu_alloc_values, since(wire::v23_11));
  ar("cpu_count", m.cpu_count);
  ar("pn_min_memory", m.pn_min_memory);
  ar("exit_code", m.exit_code);
  if (m.exit_code != kNoVal32) ar("exit_node_bitmap", m.exit_node_bitmap);
  ar("core_bitmap_job", m.core_bitmap_job);
  ar("time_limit", m.time_limit);
  ar("cpu_freq_min", m.cpu_freq_min);
  ar("cpu_freq_max", m.cpu_freq_max);
  ar("cpu_freq_gov", m.cpu_freq_gov);
  ar("start_time", m.start_time);
  ar("pre_sus_time", m.pre_sus_time);
  ar("tot_sus_time", m.tot_sus_time);
  ar("host", m.host);
  ar("resv_ports", m.resv_ports);
  ar("name", m.name);
  ar("network", m.network);
  ar("gres_list_req", codec::counted<std::uint16_t>(m.gres_list_req));
  ar("gres_list_alloc", codec::counted<std::uint16_t>(m.gres_list_alloc));
  wire::step_layout(ar, m.layout);
  ar("switch_stepinfo", codec::present_u8(m.switch_stepinfo));
  ar("select_plugin_id", m.select_plugin_id, until(wire::v25_05));
  ar("tres_alloc_str", m.tres_alloc_str);
  ar("tres_fmt_alloc_str", m.tres_fmt_alloc_str);
  ar("cpus_per_tres", m.cpus_per_tres);
  ar("mem_per_tres", m.mem_per_tres);
  ar("cwd", m.cwd, since(wire::v25_05));
  ar("std_in", m.std_in, since(wire::v25_05));
  ar("std_err", m.std_err, since(wire::v25_05));
  ar("std_out", m.std_out, since(wire::v25_05));
  ar("submit_line", m.submit_line);
  ar("tres_bind", m.tres_bind);
  ar("tres_freq", m.tres_freq);
  ar("tres_per_step", m.tres_per_step);
  ar("tres_per_node", m.tres_per_node);
  ar("tres_per_socket", m.tres_per_socket);
  ar("tres_per_task", m.tres_per_task);
  ar("jobacct", codec::present_u8(m.jobacct));
  ar("memory_allocated", m.memory_allocated);
  ar("step_req", codec::present_u8(m.step_req), since(wire::v26_05));
}

}  // namespace flurm::slurmstate

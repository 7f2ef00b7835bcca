// model/step.cpp — the field lists of steps.
#include "model/step.hpp"

#include "codec/archive.hpp"
#include "model/format.hpp"

namespace flurm::model {
void fields(codec::Archive& ar, StepRequest& r) {
  ar("user_id", r.user_id);
  ar("name", r.name);
  ar("network", r.network);
  ar("container", r.container);
  ar("submit_line", r.submit_line);
  ar("features", r.features);
  ar("node_list", r.node_list);
  ar("exc_nodes", r.exc_nodes);
  ar("min_nodes", r.min_nodes);
  ar("max_nodes", r.max_nodes);
  ar("cpu_count", r.cpu_count);
  ar("num_tasks", r.num_tasks);
  ar("pn_min_memory", r.pn_min_memory);
  ar("time_limit", r.time_limit);
  ar("threads_per_core", r.threads_per_core);
  ar("relative", r.relative);
  ar("plane_size", r.plane_size);
  ar("resv_port_cnt", r.resv_port_cnt);
  ar("task_dist", r.task_dist);
  ar("flags", r.flags);
  ar("cpu_freq_min", r.cpu_freq_min);
  ar("cpu_freq_max", r.cpu_freq_max);
  ar("cpu_freq_gov", r.cpu_freq_gov);
  ar("cpus_per_tres", r.cpus_per_tres);
  ar("mem_per_tres", r.mem_per_tres);
  ar("tres_bind", r.tres_bind);
  ar("tres_freq", r.tres_freq);
  ar("tres_per_step", r.tres_per_step);
  ar("tres_per_node", r.tres_per_node);
  ar("tres_per_socket", r.tres_per_socket);
  ar("tres_per_task", r.tres_per_task);
  ar("ntasks_per_tres", r.ntasks_per_tres);
  ar("host", r.host);
  ar("port", r.port);
  ar("srun_pid", r.srun_pid);
  ar("ntasks_per_core", r.ntasks_per_core, codec::since(15));
  ar("launch", codec::bytes(r.launch), codec::since(15));
  ar("cwd", r.cwd, codec::since(15));
  ar("std_in", r.std_in, codec::since(15));
  ar("std_out", r.std_out, codec::since(15));
  ar("std_err", r.std_err, codec::since(15));
  ar("container_id", r.container_id, codec::since(15));
  ar("container_type", r.container_type, codec::since(15));
  ar("cpus_per_task", r.cpus_per_task, codec::since(15));
}

void fields(codec::Archive& ar, StepShare& s) {
  ar("node", s.node);
  ar("cpus", s.cpus);
  ar("memory_mib", s.memory_mib);
  ar("cores", s.cores);
  ar("tasks", s.tasks);
  ar("gres", s.gres);
  ar("cpus_per_task", s.cpus_per_task, codec::since(15));
}

void fields(codec::Archive& ar, StepPlacement& p) {
  ar("shares", p.shares);
  ar("num_tasks", p.num_tasks);
  ar("cpus_per_task", p.cpus_per_task);
  ar("cpu_count", p.cpu_count);
  ar("counts_cpus", p.counts_cpus);
  ar("counts_memory", p.counts_memory);
  ar("next_node", p.next_node, codec::since(11));
}

void fields(codec::Archive& ar, Step& s) {
  ar("job", s.job);
  ar("slot", s.slot);
  ar("state", s.state);
  StepRequest request;
  StepPlacement placement;
  if (!ar.fills()) {
    request = *s.request;
    if (s.placement) placement = *s.placement;
  }
  ar("request", request);
  ar("placement", placement);
  if (ar.fills()) {
    s.request = std::make_shared<const StepRequest>(std::move(request));
    s.placement = std::make_shared<const StepPlacement>(std::move(placement));
  }
  ar("nodes", s.nodes);
  ar("resv_ports", s.resv_ports);
  ar("protocol_version", s.protocol_version);
  ar("time_limit", s.time_limit);
  ar("start_time", s.start_time);
  ar("suspended_s", s.suspended_s);
  ar("ran_before_suspend_s", s.ran_before_suspend_s);
  ar("exit_code", s.exit_code);
  ar("ended", s.ended);
  ar("killed_by", s.killed_by);
  usage_field(ar, s.usage);
  ar("end_time", s.end_time, codec::since(kSafeDefaults));
}

}  // namespace flurm::model

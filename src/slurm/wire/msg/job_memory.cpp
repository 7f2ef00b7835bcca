// wire/msg/job_memory.cpp — fields in wire order.
#include "wire/msg/job_memory.hpp"

namespace flurm::wire {

void fields(codec::Archive& ar, JobMemUsageRequest& m) { ar("step_id", m.step_id); }

void fields(codec::Archive& ar, JobMemUsageResponse& m) {
  ar("step_id", m.step_id);
  ar("mem_usage", m.mem_usage);
}

void fields(codec::Archive& ar, UpdateJobMem& m) {
  ar("step_id", m.step_id);
  ar("job_mem_per_node", m.job_mem_per_node);
  ar("notify_ctld", m.notify_ctld);
}

void fields(codec::Archive& ar, JobMemUpdated& m) {
  ar("step_id", m.step_id);
  ar("node_name", m.node_name);
  ar("job_mem_per_node", m.job_mem_per_node);
  ar("all_nodes", m.all_nodes);
  ar("return_code", m.return_code);
}

}  // namespace flurm::wire

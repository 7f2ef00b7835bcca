// http_api/census.cpp — see census.hpp.
#include "http_api/census.hpp"

#include "http_api/gpus.hpp"
#include "model/gpus.hpp"
#include "state/nodes/faulty_nodes.hpp"

namespace flurm::api {
namespace {

std::int64_t unused_gpus_out_of_service(const State& state, const model::Node& node) {
  model::GpuNumbers gpus = model::gpus_out_of_service(node);
  if (gpus.empty()) return 0;
  for_gpus_in_use(state, node, [&](std::uint32_t gpu, const model::Job&) { std::erase(gpus, gpu); });
  return std::ssize(gpus);
}

}  // namespace

void Census::update(const State& state) {
  PersistentMap<model::Job>::diff(last_jobs_, state.jobs, [&](std::uint64_t, const auto& before, const auto& after) {
    if (before) count(*before, -1);
    if (after) count(*after, 1);
  });
  PersistentMap<model::Node>::diff(last_nodes_, state.nodes, [&](std::uint64_t id, const auto&, const auto& node) {
    if (const auto before = counted_.extract(id)) count(before.mapped(), -1);
    if (!node || node->removed) return;
    const bool is_silent = node->has(model::node_flag::no_respond) && !node->asleep();
    const bool is_faulty = node->has(model::node_flag::drain) && flurm::state::is_fault_reason(node->reason);
    count(counted_[id] = {node_state(*node), !node->jobs.empty(), is_silent, is_faulty, capacity_of(state, *node),
                          load_of(state, *node), unused_gpus_out_of_service(state, *node)},
          1);
  });
  last_jobs_ = state.jobs;
  last_nodes_ = state.nodes;
  std::erase_if(jobs, [&](const auto& each) { return each.second == 0 && !state.partition(each.first.first); });
  for (const auto& partition : state.partitions)
    for (const char* name : {"PENDING", "RUNNING"}) jobs.try_emplace({partition->name, name});
}

void Census::count(const model::Job& job, std::int64_t sign) {
  if (job.state.finished()) return;
  const std::int64_t tasks = sign * job.pending_count();
  jobs[{job.partition.substr(0, job.partition.find(',')), model::job_state_name(job.state)}] += tasks;
  if (job.state.running()) running += tasks;
  if (job.state.running() && job.recovery && job.recovery->stalled_at) stalled += tasks;
  if (!job.state.pending() || job.state.has(model::job_flag::revoked)) return;
  pending += tasks;
  reasons[job.reason] += tasks;
}

void Census::count(const CountedNode& node, std::int64_t sign) {
  nodes[node.state] += sign;
  if (node.state == "future") return;
  all_nodes += sign;
  if (node.has_jobs) nodes_with_jobs += sign;
  if (node.is_faulty) faulty_nodes += sign;
  if (node.is_silent) silent_nodes += sign;
  if (node.is_silent && node.has_jobs) silent_nodes_with_jobs += sign;
  Load& rest = node.state == "idle" || node.state == "mixed" || node.state == "allocated" ? idle : unavailable;
  for (const auto what : {&Load::cpus, &Load::memory_mib, &Load::gpus}) {
    const std::int64_t used = std::min(node.used.*what, node.all.*what);
    allocated.*what += sign * used;
    rest.*what += sign * (node.all.*what - used);
  }
  rest.gpus -= sign * node.withheld_gpus;
  unavailable.gpus += sign * node.withheld_gpus;
}

}  // namespace flurm::api

// model/job_size.cpp — see job_size.hpp.
#include "model/job_size.hpp"

#include <algorithm>

#include "base/words.hpp"
#include "model/client_rules.hpp"
#include "model/gres_request.hpp"
#include "model/job_defaults.hpp"
#include "model/step.hpp"

namespace flurm::model {
namespace {

std::uint64_t divided_up(std::uint64_t a, std::uint64_t b) { return (a + b - 1) / b; }

std::uint16_t at_least_one(std::uint16_t count) { return count == 0 || count >= kNoVal16 ? 1 : count; }

bool has_tasks_per_node(const JobRequest& r) { return r.ntasks_per_node != 0 && r.ntasks_per_node < kNoVal16; }

std::uint32_t minimum_nodes(const JobRequest& r) { return r.min_nodes == kNoVal32 ? 1 : r.min_nodes; }

/// --mem-per-cpu is `factor` times the limit: each task gets that many times the CPUs, with less memory each.
void multiply_cpus(JobSize& size, const JobRequest& r, std::uint64_t factor) {
  size.cpus_per_task = count16(size.cpus_per_task, factor);
  size.pn_min_memory = divided_up(size.pn_min_memory & ~kMemoryPerCpu, factor) | kMemoryPerCpu;
  if (const std::uint32_t tasks = task_count(r, minimum_nodes(r))) {
    size.min_cpus = count32(tasks, size.cpus_per_task);
  } else {
    size.pn_min_cpus = std::max(size.pn_min_cpus, size.cpus_per_task);
  }
}

/// --mem is worth `cpus` CPUs on each node: they are divided among the tasks. Unlike in Slurm, a task never loses CPUs.
void raise_node_cpus(JobSize& size, const JobRequest& r, std::uint16_t cpus) {
  const bool raises_job = follows(r, ClientRule::memory_raises_job_cpus), per_node = has_tasks_per_node(r);
  size.pn_min_cpus = cpus;
  if (raises_job) size.min_cpus = std::max<std::uint32_t>(size.min_cpus, cpus);
  if (!raises_job && !per_node) return;
  const std::uint64_t nodes = per_node ? 1 : std::max(minimum_nodes(r), 1U);
  const std::uint32_t all_tasks = task_count(r, minimum_nodes(r));
  const std::uint64_t tasks = per_node ? r.ntasks_per_node : std::max<std::uint64_t>(all_tasks, nodes);
  const std::uint16_t per_task = count16(divided_up(cpus * nodes, tasks), 1);
  if (r.ntasks_per_tres != 0 && all_tasks != 0)  // min_cpus may be that of an --ntasks that was overridden
    size.min_cpus = std::min(size.min_cpus, count32(tasks, std::max(per_task, size.cpus_per_task)));
  if (raises_job && !per_node && !r.overcommit && r.max_nodes == 1) size.pn_min_cpus = count16(per_task, tasks);
  if (per_task < size.cpus_per_task || (per_task == size.cpus_per_task && r.max_nodes != r.min_nodes)) return;
  size.cpus_per_task = per_task;
  if (raises_job) size.pn_min_cpus = count16(per_task * tasks / nodes, 1);
  // Where all nodes have the same tasks, their minimum implies the total.
  if (!per_node && all_tasks != 0) size.min_cpus = tasks % nodes == 0 ? size.pn_min_cpus : count32(tasks, per_task);
}

void apply_memory_limit(JobSize& size, const JobRequest& r, std::uint64_t mib_per_cpu, std::uint64_t node_memory_mib) {
  const bool all_memory = size.pn_min_memory == 0 && r.mem_per_tres.empty();
  const std::uint64_t factor =
      divided_up(all_memory ? node_memory_mib : size.pn_min_memory & ~kMemoryPerCpu, mib_per_cpu);
  if (size.pn_min_memory & kMemoryPerCpu) {
    if (factor > 1) multiply_cpus(size, r, factor);
  } else if (factor > size.pn_min_cpus) {
    raise_node_cpus(size, r, count16(factor, 1));
  }
}

std::uint64_t gpus_per_task(const JobRequest& r, const Settings& settings) {
  std::uint64_t gpus = 0;
  if (const auto requests = gres_requests(r, settings.gres_types))
    for (const GresRequest& each : *requests) gpus += each.name == "gpu" ? each.per_task : 0;
  return gpus;
}

}  // namespace

bool tasks_follow_nodes(const JobRequest& request) {
  if (!has_tasks_per_node(request)) return false;
  // `scontrol update NumTasks=` changes the count without setting the flag.
  return request.num_tasks == kNoVal32 || (!(request.bitflags & job_bit::ntasks_set) &&
                                           request.num_tasks == count32(request.min_nodes, request.ntasks_per_node));
}

bool gets_partial_nodes(const JobRequest& request) {
  return follows(request, ClientRule::partial_nodes) && has_tasks_per_node(request) && !tasks_follow_nodes(request);
}

std::uint32_t task_count(const JobRequest& request, std::size_t nodes) {
  if (tasks_follow_nodes(request)) return count32(nodes, request.ntasks_per_node);
  return request.num_tasks == kNoVal32 ? 0 : request.num_tasks;
}

std::vector<std::uint32_t> listed_node_counts(const JobRequest& request) {
  std::vector<std::uint32_t> out;
  if (request.node_counts.empty()) return out;
  if (const auto counts = TaskSet::parse(request.node_counts.str(), kListedNodeCountMax))
    for (std::uint32_t count = counts->first(); count <= counts->last(); ++count)
      if (counts->contains(count)) out.push_back(count);
  return out;
}

bool lists_nodes_of_tasks(const JobRequest& request) {
  return (request.task_dist & task_dist::base_mask) == task_dist::arbitrary && !request.req_nodes.empty() &&
         !request.overcommit && follows(request, ClientRule::arbitrary_lists_tasks);
}

std::uint32_t count32(std::uint64_t a, std::uint64_t b) {
  constexpr std::uint64_t kMost = 0x7fffffff;
  return static_cast<std::uint32_t>(std::min(std::min(a, kMost) * std::min(b, kMost), kMost));
}

std::uint16_t count16(std::uint64_t a, std::uint64_t b) {
  return static_cast<std::uint16_t>(std::min(count32(a, b), 0xfff0U));
}

bool memory_follows_partition(const JobRequest& request) {
  if (request.pn_min_memory == kNoVal64) return true;
  return !(request.bitflags & job_bit::memory_set) && request.mem_per_tres.empty() && request.client_version != 0;
}

JobSize job_size(const JobRequest& request, const Partition* partition, const Settings& settings,
                 std::uint64_t node_memory_mib) {
  JobSize size{.cpus_per_task = at_least_one(request.cpus_per_task),
               .pn_min_cpus = at_least_one(request.pn_min_cpus),
               .min_cpus = request.min_cpus == kNoVal32 ? minimum_nodes(request) : request.min_cpus,
               .pn_min_memory = request.pn_min_memory};
  if (size.pn_min_memory == kMemoryPerCpu) size.pn_min_memory = 0;
  if (memory_follows_partition(request))
    size.pn_min_memory =
        partition && partition->def_mem_per_cpu ? partition->def_mem_per_cpu : settings.def_mem_per_cpu;
  const std::uint64_t limit =
      partition && partition->max_mem_per_cpu ? partition->max_mem_per_cpu : settings.max_mem_per_cpu;
  const JobDefaults defaults = gpu_defaults(request, partition, settings);
  if (defaults.mib_per_gpu != 0)
    size.pn_min_memory = 0;
  else if (limit > kMemoryPerCpu)  // not MaxMemPerNode
    apply_memory_limit(size, request, limit & ~kMemoryPerCpu, node_memory_mib);
  if (defaults.cpus_per_gpu != 0 && !request.tres_per_task.empty())
    size.cpus_per_task = std::max(size.cpus_per_task, count16(defaults.cpus_per_gpu, gpus_per_task(request, settings)));
  return size;
}

std::string with_cpus_per_task(std::string_view tres_per_task, std::uint16_t cpus) {
  std::string out;
  for (const std::string_view entry : split_names(tres_per_task)) {
    if (!out.empty()) out += ',';
    const bool is_cpu = entry.starts_with("cpu=") || entry.starts_with("cpu:");  // the latter in 23.11
    out += is_cpu ? entry.substr(0, 4) : entry;
    if (is_cpu) out += std::to_string(cpus);
  }
  return out;
}

}  // namespace flurm::model

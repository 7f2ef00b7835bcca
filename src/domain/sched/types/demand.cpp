// sched/types/demand.cpp — requests with their defaults.
#include "sched/types/demand.hpp"

#include "base/gres_selection.hpp"
#include "model/job_defaults.hpp"
#include "model/job_size.hpp"
#include "model/step.hpp"

#include <algorithm>

namespace flurm::sched {
namespace {

std::uint16_t asked(std::uint16_t value) { return value == kNoVal16 || value == kInfinite16 ? 0 : value; }
std::uint32_t asked(std::uint32_t value) { return value == kNoVal32 ? 0 : value; }

/// The partition's SelectType replaces the cluster's unit, and whether memory counts.
std::uint16_t cr_type_of(const model::Partition& partition, const model::Settings& settings) {
  std::uint16_t type = settings.cr_type;
  if (partition.cr_type != 0 && (type & (model::cr_bit::socket | model::cr_bit::core)) != 0) {
    type &= static_cast<std::uint16_t>(~(model::cr_bit::socket | model::cr_bit::core | model::cr_bit::memory));
    type |= partition.cr_type;
  }
  return type;
}

Unit unit_of(std::uint16_t cr_type, const model::Settings& settings) {
  if (settings.select_linear) return Unit::node;
  if (cr_type & model::cr_bit::socket) return Unit::socket;
  return cr_type & model::cr_bit::core ? Unit::core : Unit::cpu;
}

/// CPUs and memory, once the tasks are known.
void set_cpus_and_memory(Demand& demand, const model::JobRequest& request, const model::JobSize& size) {
  demand.cpus_per_task = size.cpus_per_task;
  demand.min_cpus = size.min_cpus;
  demand.max_cpus = size.min_cpus > request.min_cpus ? std::max(request.max_cpus, size.min_cpus) : request.max_cpus;
  const std::uint16_t of_one_task =
      demand.follows(ClientRule::memory_raises_node_cpus) ? size.cpus_per_task : asked(request.cpus_per_task);
  demand.cpus_per_node = std::max(size.pn_min_cpus, of_one_task);
  demand.memory_mib = size.pn_min_memory & ~model::kMemoryPerCpu;
  demand.memory_per_cpu = size.pn_min_memory >= model::kMemoryPerCpu;
  if (demand.tasks_per_node == 0) return;
  const bool follow = model::tasks_follow_nodes(request);
  std::uint32_t node_tasks =
      std::min<std::uint32_t>(demand.tasks_per_node, demand.tasks != 0 ? demand.tasks : kNoVal32);
  const bool fills_nodes = demand.tasks == 0 || demand.tasks / demand.tasks_per_node >= demand.min_nodes;
  if (!fills_nodes && size.cpus_per_task > std::max<std::uint16_t>(of_one_task, 1)) node_tasks = 1;
  if (!demand.overcommit && demand.tasks != 1)
    demand.cpus_per_node = std::max(demand.cpus_per_node, model::count16(size.cpus_per_task, node_tasks));
  const bool tasks_limit_nodes = !demand.follows(ClientRule::nodes_may_exceed_tasks) ||
                                 (demand.follows(ClientRule::tasks_imply_max_nodes) && demand.asked_max_nodes == 0);
  if (demand.tasks != 0 && (demand.spread || demand.least_loaded || tasks_limit_nodes))
    demand.max_nodes = std::min(demand.max_nodes, std::max(demand.tasks, demand.min_nodes));
  if (follow && !demand.overcommit)
    demand.min_cpus = std::max(demand.min_cpus, model::count32(demand.tasks, size.cpus_per_task));
  if (follow && demand.asked_max_nodes > demand.min_nodes && !request.tres_per_task.str().contains("gres"))
    demand.tasks = 0;
  demand.partial_nodes = model::gets_partial_nodes(request);
}

void apply_defaults(model::GresRequest& gpus, model::JobDefaults defaults) {
  if (defaults.cpus_per_gpu != 0 && gpus.tasks_each == 0) gpus.cpus_each = model::count16(defaults.cpus_per_gpu, 1);
  if (defaults.mib_per_gpu != 0) gpus.memory_each_mib = defaults.mib_per_gpu;
}

/// CPUs that go with devices: of a node, and of the job.
void set_gres(Demand& demand, const model::JobRequest& request, const model::Settings& settings,
              model::JobDefaults defaults, std::uint32_t min_nodes) {
  auto wishes = model::gres_requests(request, settings.gres_types);
  demand.gres_unknown = !wishes;
  if (!wishes) return;
  demand.gres = std::move(*wishes);
  std::erase_if(demand.gres, [](const model::GresRequest& wish) {
    return !wish.per_job && !wish.per_node && !wish.per_socket && !wish.per_task;
  });
  demand.enforce_binding = request.bitflags & model::job_bit::gres_enforce_bind;
  demand.shares_span_devices = settings.shares_span_devices;
  demand.least_loaded_device = settings.cr_type & gres_select::least_loaded;
  demand.one_task_per_device = request.bitflags & kGresOneTaskPerSharing;
  for (model::GresRequest& wish : demand.gres) {
    if (wish.name == "gpu") apply_defaults(wish, defaults);
    // A count for the whole job lies on as few nodes as may be (slurm 22.05 select/cons_tres job_test.c _eval_nodes()).
    if (wish.per_job != 0) demand.wanted_nodes = demand.min_nodes;
    // The request does not count the CPUs of tasks that follow from the GPUs.
    if ((wish.per_task != 0 || wish.tasks_each != 0) && !demand.overcommit)
      demand.min_cpus = std::max(demand.min_cpus, demand.tasks * demand.cpus_per_task);
    if (request.bitflags & model::job_bit::memory_set) wish.memory_each_mib = 0;  // replaced by an update
    if (wish.memory_each_mib != 0) {  // the least that a node must have; what is taken follows from the devices
      demand.memory_by_gres = true;
      demand.memory_per_cpu = false;
      demand.memory_mib = wish.memory_each_mib * std::max<std::uint64_t>({wish.per_node, wish.per_task, 1});
    }
    const bool on_each_node = demand.follows(ClientRule::tasks_per_gpu_on_each_node);
    if (wish.tasks_each != 0 && wish.name == "gpu" && !demand.overcommit && (on_each_node || demand.whole_node)) {
      demand.tasks_by_gres = on_each_node;
      const std::uint32_t tasks = model::count32(wish.tasks_each, std::max<std::uint64_t>(wish.per_node, 1));
      demand.cpus_per_node = std::max(demand.cpus_per_node, model::count16(tasks, demand.cpus_per_task));
    }
    if (wish.cpus_each != 0 || defaults.cpus_per_gpu != 0)
      demand.all_threads =
          settings.cr_type & model::cr_bit::one_task_per_core && (wish.per_task == 0 || demand.tasks_per_node != 0);
    if (wish.cpus_each == 0) continue;
    const std::uint32_t sockets = std::max<std::uint32_t>(demand.sockets, 1);
    std::uint64_t here = 1, all = wish.per_job;
    if (wish.per_node != 0) {
      here = wish.per_node;
      if (all == 0) all = here * min_nodes;
    } else if (wish.per_socket != 0) {
      here = wish.per_socket * sockets;
      if (all == 0) all = here * min_nodes;
    } else if (wish.per_task != 0) {
      here = wish.per_task * std::max<std::uint32_t>(demand.tasks_per_node, 1);
      if (all == 0) all = wish.per_task * std::max<std::uint32_t>(demand.tasks, 1);
    }
    const auto cpus = [&](std::uint64_t count) {
      return static_cast<std::uint32_t>(std::min<std::uint64_t>(count * wish.cpus_each, 0xfff0));
    };
    demand.cpus_per_node = static_cast<std::uint16_t>(std::max<std::uint32_t>(demand.cpus_per_node, cpus(here)));
    demand.min_cpus = std::max(demand.min_cpus, cpus(all));
  }
}

/// --ntasks-per-gpu overrides --ntasks, whose CPUs remain in the request. They must not keep the job from running.
void drop_cpus_without_tasks(Demand& demand) {
  if (!demand.tasks_by_gres || demand.whole_node || demand.tasks == 0 || demand.gres.size() != 1) return;
  const model::GresRequest& gpus = demand.gres.front();
  const std::uint32_t node_tasks = model::count32(gpus.per_node, gpus.tasks_each);
  const std::uint32_t nodes =
      std::min(demand.max_nodes, demand.follows(ClientRule::tasks_imply_max_nodes) ? demand.tasks : kNodesMax);
  const std::uint32_t most_tasks = node_tasks != 0 ? model::count32(nodes, node_tasks) : demand.tasks;
  if (gpus.cpus_each == 0 && demand.min_cpus > model::count32(most_tasks, demand.cpus_per_task))
    demand.min_cpus = model::count32(demand.tasks, demand.cpus_per_task);
}

void set_sharing(Demand& demand, const model::JobRequest& request, const model::Partition& partition) {
  demand.rows = std::max<std::uint16_t>(partition.max_share & ~model::kShareForce, 1);
  const bool forced = partition.max_share & model::kShareForce;
  if (partition.max_share == 0)
    demand.sharing = Sharing::exclusive;
  else if (forced || (partition.max_share > 1 && request.shared == job_shared::ok))
    demand.sharing = Sharing::row;

  demand.whole_node = request.shared == job_shared::none || request.shared == job_shared::topo ||
                      demand.core_spec != kNoVal16 || partition.max_share == 0 || demand.unit == Unit::node;
  demand.all_gres = request.shared == job_shared::none || partition.max_share == 0;
  demand.same_user_only =
      request.shared == job_shared::user || (partition.flags & model::partition_flag::exclusive_user);
  demand.reboots = request.reboot != 0;
  if (demand.reboots || partition.max_share == 0)
    demand.idle_nodes_only = true;
  else if (forced && demand.rows > 1)
    demand.idle_nodes_only = false;
  else if (demand.unit == Unit::node)
    demand.idle_nodes_only = partition.max_share == 1 || request.shared != job_shared::ok;
  else
    demand.idle_nodes_only = demand.whole_node;
}

}  // namespace

std::uint64_t label_number(const model::JobRequest& request, model::McsSelect select) {
  if (!model::sets_nodes_apart(request, select)) return 0;
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  for (const char c : request.mcs_label.str()) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return hash | 1;
}

Demand make_demand(const model::JobRequest& request, const model::Partition& partition, const model::Settings& settings,
                   std::uint64_t node_memory_mib) {
  const std::uint16_t cr_type = cr_type_of(partition, settings);
  Demand demand;
  demand.rules = model::rules_of_client(request.client_version);
  demand.node_counts = model::listed_node_counts(request);
  demand.unit = unit_of(cr_type, settings);
  demand.counts_memory = cr_type & model::cr_bit::memory;
  demand.least_loaded = (cr_type & model::cr_bit::least_loaded) || (partition.flags & model::partition_flag::lln);

  const std::uint32_t min_nodes = request.min_nodes == kNoVal32 ? 1 : request.min_nodes;
  demand.min_nodes = std::max(min_nodes, partition.min_nodes);
  demand.asked_max_nodes = asked(request.max_nodes);
  demand.max_nodes =
      std::min({demand.asked_max_nodes ? demand.asked_max_nodes : partition.max_nodes, partition.max_nodes, kNodesMax});
  demand.tasks = asked(request.num_tasks);
  demand.spread = request.bitflags & model::job_bit::spread_job;
  if (demand.spread && demand.asked_max_nodes == 0 && demand.tasks != 0) {
    demand.asked_max_nodes = demand.tasks;
    demand.max_nodes = std::min(demand.tasks, demand.max_nodes);
  }
  const bool fewest = demand.asked_max_nodes == 0 || (request.bitflags & model::job_bit::use_min_nodes);
  demand.wanted_nodes = fewest ? demand.min_nodes : demand.max_nodes;

  demand.overcommit = request.overcommit;
  demand.one_task_decides = request.overcommit && request.tres_per_task.empty();
  demand.tasks_per_node = asked(request.ntasks_per_node);
  demand.tasks_per_socket = asked(request.ntasks_per_socket);
  demand.tasks_per_core = asked(request.ntasks_per_core);
  if (demand.tasks_per_core == 0 && request.ntasks_per_core == kNoVal16 && (cr_type & model::cr_bit::one_task_per_core))
    demand.tasks_per_core = 1;
  demand.sockets = asked(request.sockets_per_node);
  demand.cores = asked(request.cores_per_socket);
  demand.threads = asked(request.threads_per_core);
  demand.core_spec = request.core_spec;
  set_cpus_and_memory(demand, request, model::job_size(request, &partition, settings, node_memory_mib));
  demand.tmp_disk_mib = asked(request.pn_min_tmp_disk);

  demand.task_dist = request.task_dist == kNoVal32 ? model::task_dist::cyclic : request.task_dist;
  demand.plane_size = asked(request.plane_size);
  demand.block_cores = cr_type & model::cr_bit::core_default_dist_block;
  demand.contiguous = asked(request.contiguous) != 0;

  // -O with least hardware asked for: each node must have that much
  if (demand.overcommit && demand.min_cpus == min_nodes)
    for (std::uint16_t part : {demand.threads, demand.cores, demand.sockets})
      if (part > 1) demand.min_cpus *= part;

  demand.segment = asked(request.segment_size);
  demand.spread_segments = request.bitflags & model::job_bit::spread_segments;
  demand.consolidate_segments = request.bitflags & model::job_bit::consolidate_segments;
  demand.whole_units = request.shared == job_shared::topo || (partition.flags & model::partition_flag::exclusive_topo);

  demand.partition_cpus_per_node_max = partition.max_cpus_per_node;
  if (demand.unit != Unit::node) demand.partition_cpus_per_socket_max = partition.max_cpus_per_socket;
  set_sharing(demand, request, partition);
  set_gres(demand, request, settings, model::gpu_defaults(request, &partition, settings), min_nodes);
  if (request.batch) drop_cpus_without_tasks(demand);  // the steps of srun and salloc keep --ntasks
  demand.from_end =
      settings.pack_serial_at_end && demand.unit != Unit::node && demand.min_cpus == 1 && demand.wanted_nodes == 1;
  demand.label = label_number(request, settings.mcs_select);
  return demand;
}

}  // namespace flurm::sched

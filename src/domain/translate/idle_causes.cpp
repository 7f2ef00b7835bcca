// translate/idle_causes.cpp — see idle_causes.hpp.
#include "translate/idle_causes.hpp"

#include <algorithm>
#include <map>

#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "model/tres.hpp"
#include "translate/idle_nodes.hpp"

namespace flurm::ctld {
namespace {

using state::Occupancy;

/// A unit that several causes could explain goes to the first of them.
constexpr std::array kIdleCauseOrder = {Occupancy::wide_job, Occupancy::scheduling, Occupancy::reservations,
                                        Occupancy::limits,   Occupancy::no_fit,     Occupancy::holds};

/// wide_job stands for all jobs that wait for resources.
Occupancy cause_of_waiting(const model::Job& job) {
  using enum model::JobReason;
  if (!model::is_released(job)) return Occupancy::holds;
  switch (job.reason) {
    case none:
    case defer:
    case cleaning:
    case prolog:
      return Occupancy::scheduling;
    case priority:
    case resources:
      return Occupancy::wide_job;
    case bad_constraints:
      return Occupancy::no_fit;
    case node_not_avail:
      return job.state_desc.str().contains("Reserved for maintenance") ? Occupancy::reservations : Occupancy::no_fit;
    case reservation:
      return Occupancy::reservations;
    case begin_time:
    case dependency:
    case part_down:
    case part_inactive:
    case system_failure:
    case fed_job_lock:
    case burst_buffer_resources:
    case burst_buffer_stage_in:
      return Occupancy::holds;
    default:  // of associations, QOS, budgets, partitions, arrays and licenses
      return Occupancy::limits;
  }
}

/// What one job or array task requests.
struct IdleRequest {
  CpusAndGpus units;
  std::uint64_t memory_mib = 0, nodes = 1;
  std::string gpu;  ///< "gpu" or "gpu:TYPE"; empty: it requests none
  bool takes_whole_nodes = false;
};

/// The nodes of a partition that have a kind of GPU, as they were before any job explained something.
struct IdlePool {
  std::vector<IdleNode*> nodes;                     ///< those that have something idle
  std::vector<std::uint64_t> idle_cpus, idle_gpus;  ///< of each of them, ascending
  CpusAndGpus idle, largest_node, smallest_node;
  std::uint64_t empty_nodes = 0;
};

/// Of the jobs with one cause, list of partitions and kind of GPU.
struct IdleDemand {
  CpusAndGpus units;
  std::uint64_t least_mib_per_cpu = kInfinite64;
};

class IdleClassifier {
 public:
  IdleClassifier(const state::ClusterState& state, TimeS now)
      : state_(state), now_(now), nodes_(state, now), names_left_(kNamesPerNode * state.nodes.size()) {}

  state::OccupiedTime run() {
    if (!nodes_.has_idle()) return nodes_.finish();
    state_.pending.for_each([&](std::uint64_t, const auto& job) {
      if (!job->runs_elsewhere() && !is_in_active_reservation(*job)) add_job(*job);
      return true;
    });
    std::ranges::stable_sort(planned_, {}, [](const model::Job* job) { return job->start_time; });
    for (const model::Job* job : planned_) explain_planned_nodes(*job);
    for (const Occupancy cause : kIdleCauseOrder) explain_partitions(cause);
    return nodes_.finish();
  }

 private:
  /// Plans can overlap many times, so only the earliest are expanded into names.
  static constexpr std::size_t kNamesPerNode = 4;
  using PlaceKey = std::pair<std::string, std::string>;  // partitions, kind of GPU

  /// The idle units that it could use are counted already.
  bool is_in_active_reservation(const model::Job& job) const {
    if (job.request->reservation.empty()) return false;
    return std::ranges::any_of(model::reservation_names(job.request->reservation.str()), [&](std::string_view name) {
      const model::Reservation* own = state_.reservation(name);
      return own && own->binds() && !own->nodes.empty() && own->active(now_);
    });
  }

  static std::string first_partition(const model::Job& job) { return job.partition.substr(0, job.partition.find(',')); }

  IdleRequest request_of(const model::Job& job) {
    const model::Partition* partition = state_.partition(first_partition(job));
    const model::Amounts asked = model::asked_amounts(*job.request, state_.settings.gres_types,
                                                      model::memory_of_a_node(partition, state_.nodes));
    IdleRequest request{.units = {std::max<std::uint64_t>(asked.cpus, 1), model::gres_count(asked.gres, "gpu")},
                        .memory_mib = asked.memory_mib,
                        .nodes = std::max<std::uint64_t>(asked.nodes, 1)};
    for (const model::GresCount& each : asked.gres)
      if (each.name == "gpu") request.gpu = each.type.empty() ? "gpu" : "gpu:" + each.type;
    request.takes_whole_nodes =
        job.request->shared == 0 || state_.settings.select_linear || (partition && partition->max_share == 0);
    if (request.takes_whole_nodes) {
      const CpusAndGpus least = pool_of({first_partition(job), request.gpu}).smallest_node.times(request.nodes);
      request.units = {std::max(request.units.cpus, least.cpus), std::max(request.units.gpus, least.gpus)};
    }
    return request;
  }

  const IdlePool& pool_of(const PlaceKey& key) {
    const auto [at, is_new] = pools_.try_emplace(key);
    IdlePool& pool = at->second;
    const model::Partition* partition = is_new ? state_.partition(key.first) : nullptr;
    if (!partition) return pool;
    for (const model::NodeId id : partition->nodes)
      if (IdleNode* node = nodes_.find(id); node && has_gpu(*node, key.second)) add_to_pool(pool, *node);
    std::ranges::sort(pool.idle_cpus);
    std::ranges::sort(pool.idle_gpus);
    return pool;
  }

  static bool has_gpu(const IdleNode& node, const std::string& gpu) {
    if (gpu.empty() || node.capacity.gpus == 0) return gpu.empty();
    return gpu == "gpu" || model::gres_count(model::parse_node_gres(node.node->config.gres), gpu) != 0;
  }

  static void add_to_pool(IdlePool& pool, IdleNode& node) {
    const CpusAndGpus own = node.capacity;
    pool.smallest_node = pool.largest_node.is_empty() ? own : pool.smallest_node.take(own);
    pool.largest_node = {std::max(pool.largest_node.cpus, own.cpus), std::max(pool.largest_node.gpus, own.gpus)};
    if (node.idle.is_empty()) return;
    pool.nodes.push_back(&node);
    pool.idle_cpus.push_back(node.idle.cpus);
    pool.idle_gpus.push_back(node.idle.gpus);
    pool.idle.add(node.idle);
    pool.empty_nodes += node.idle.cpus == own.cpus ? 1 : 0;
  }

  /// A wide job needs several nodes or most of one, and too few are idle. If enough are, it lacks something else, such
  /// as memory. A job with GPUs is judged by those.
  bool waits_for_width(const model::Job& job, const IdleRequest& request) {
    if (job.het) return true;
    const IdlePool& pool = pool_of({first_partition(job), request.gpu});
    if (request.takes_whole_nodes && pool.empty_nodes < request.nodes) return true;
    const bool by_gpus = !request.gpu.empty();
    const auto of = [&](CpusAndGpus units) { return by_gpus ? units.gpus : units.cpus; };
    const std::uint64_t all = of(request.units);
    if (request.nodes == 1 && (all == 1 || all * 2 <= of(pool.largest_node))) return false;
    const std::uint32_t nodes_max = job.request->max_nodes;
    const bool has_fixed_nodes = by_gpus || (nodes_max != 0 && nodes_max <= request.nodes);
    const std::uint16_t least_cpus = job.request->pn_min_cpus == kNoVal16 ? 1 : job.request->pn_min_cpus;
    const std::uint64_t per_node = std::max<std::uint64_t>(has_fixed_nodes ? all / request.nodes : least_cpus, 1);
    const std::vector<std::uint64_t>& idle = by_gpus ? pool.idle_gpus : pool.idle_cpus;
    const auto large_enough = static_cast<std::uint64_t>(idle.end() - std::ranges::lower_bound(idle, per_node));
    return all > of(pool.idle) || large_enough < request.nodes;
  }

  void add_job(const model::Job& job) {
    const IdleRequest request = request_of(job);
    Occupancy cause = cause_of_waiting(job);
    if (cause == Occupancy::wide_job && !waits_for_width(job, request)) cause = Occupancy::no_fit;
    std::uint64_t count = job.pending_count();
    if (job.array && job.array->max_running != 0 && cause != Occupancy::limits)
      count = std::min<std::uint64_t>(count, job.array->max_running);
    if (cause == Occupancy::wide_job && count != 0 && !job.sched_nodes.empty()) {
      planned_.push_back(&job);
      --count;
    }
    add_demand(cause, job, request, request.units.times(count));
  }

  void add_demand(Occupancy cause, const model::Job& job, const IdleRequest& request, CpusAndGpus units) {
    // What does not fit is idle whatever its kind of GPU and its memory.
    const bool needs_fit = cause != Occupancy::no_fit;
    IdleDemand& demand = demands_[cause][{job.partition, needs_fit ? request.gpu : ""}];
    demand.units.add(units);
    const bool needs_memory_now = needs_fit && cause != Occupancy::wide_job;
    demand.least_mib_per_cpu =
        std::min(demand.least_mib_per_cpu, needs_memory_now ? request.memory_mib / request.units.cpus : 0);
  }

  void explain_planned_nodes(const model::Job& job) {
    const IdleRequest request = request_of(job);
    CpusAndGpus left = request.units;
    const auto names = names_left_ == 0 ? fail(Errc::einval) : expand_hosts(job.sched_nodes.str());
    if (!names) return add_demand(Occupancy::wide_job, job, request, left);
    names_left_ -= std::min(names_left_, names->size());
    for (const std::string& name : *names) {
      const model::Node* node = state_.node(name);
      if (IdleNode* own = node ? nodes_.find(node->id) : nullptr)
        left.take(nodes_.assign(*own, Occupancy::wide_job, request.takes_whole_nodes ? own->capacity : left));
    }
    add_demand(Occupancy::no_fit, job, request, left);  // it cannot use what is idle elsewhere
  }

  /// Walks each pool once, for all demands that can use it.
  void explain_partitions(Occupancy cause) {
    std::map<PlaceKey, std::vector<IdleDemand*>> by_pool;
    for (const bool has_choice : {false, true})
      for (auto& [key, demand] : demands_[cause])
        if (key.first.contains(',') == has_choice)
          for (const std::string_view partition : split_names(key.first))
            by_pool[{std::string(partition), key.second}].push_back(&demand);
    for (const auto& [key, demands] : by_pool) {
      IdleDemand sum;
      for (const IdleDemand* each : demands) {
        sum.units.add(each->units);
        sum.least_mib_per_cpu = std::min(sum.least_mib_per_cpu, each->least_mib_per_cpu);
      }
      CpusAndGpus explained = explain_pool(cause, pool_of(key), sum);
      for (IdleDemand* each : demands) explained.take(each->units.take(explained));
    }
  }

  CpusAndGpus explain_pool(Occupancy cause, const IdlePool& pool, IdleDemand demand) {
    const bool could_start = cause != Occupancy::no_fit && cause != Occupancy::wide_job;
    CpusAndGpus explained;
    for (IdleNode* node : pool.nodes) {
      const std::uint64_t mib = demand.least_mib_per_cpu;
      const std::uint64_t usable_cpus = std::min(node->idle.cpus, mib == 0 ? kInfinite64 : node->free_mib / mib);
      if (could_start && usable_cpus == 0) continue;
      const CpusAndGpus taken =
          nodes_.assign(*node, cause, {std::min(demand.units.cpus, usable_cpus), demand.units.gpus});
      node->free_mib -= taken.cpus * mib;
      explained.add(demand.units.take(taken));
    }
    return explained;
  }

  const state::ClusterState& state_;
  const TimeS now_;
  IdleNodes nodes_;
  std::size_t names_left_;
  std::map<PlaceKey, IdlePool> pools_;
  std::map<Occupancy, std::map<PlaceKey, IdleDemand>> demands_;
  std::vector<const model::Job*> planned_;  // wide jobs with sched_nodes
};

}  // namespace

state::OccupiedTime occupancy_of(const state::ClusterState& state, TimeS now) {
  return IdleClassifier(state, now).run();
}

}  // namespace flurm::ctld

// sched/select/gres_cores.cpp — the cores and tasks that go with a job's devices on one node.
// Source: slurm 22.05 select/cons_common gres_select_filter.c; 24.11, 26.05 topology/common gres_filter.c.
#include <algorithm>
#include <numeric>

#include "sched/select/gres.hpp"

namespace flurm::sched {
namespace {

/// The tasks that a node may get: a multiple of `least`.
struct TaskRange {
  std::uint64_t least = 1, most = kNoVal32;
  void at_most(std::uint64_t tasks) { most = std::min(most, tasks); }
};

/// --ntasks-per-gpu: equal parts if the node count is known and divides the GPUs.
TaskRange tasks_for_gpus(const Demand& d, const NodeInfo& node, std::uint32_t per_gpu) {
  const std::uint32_t nodes = std::max(d.min_nodes, 1U), part = d.tasks / nodes;
  const bool known = d.follows(ClientRule::even_tasks_need_fixed_nodes) ? nodes == d.asked_max_nodes
                                                                        : part * d.cpus_per_task <= node.cpus;
  if (known && d.tasks % (std::uint64_t{nodes} * per_gpu) == 0) return {part, part};
  return {per_gpu, d.tasks};
}

TaskRange requested_tasks(const Demand& d, const NodeInfo& node) {
  if (d.tasks_per_node != 0) return {d.tasks_per_node, d.tasks_per_node};
  if (d.tasks_per_socket != 0) return {d.tasks_per_socket, std::uint64_t{d.tasks_per_socket} * node.sockets};
  if (d.tasks_per_core != 0) return {d.tasks_per_core, std::uint64_t{d.tasks_per_core} * node.core_count()};
  if (d.tasks == 0) return {};
  if (const std::uint32_t per_gpu = d.gres.front().tasks_each) return tasks_for_gpus(d, node, per_gpu);
  if (d.max_nodes == 1 || d.tasks == 1) return {d.tasks, d.tasks};
  const bool has_implicit_maximum = d.asked_max_nodes == 0 && d.follows(ClientRule::tasks_imply_max_nodes);
  if (d.tasks == d.min_nodes && (d.tasks == d.asked_max_nodes || has_implicit_maximum)) return {1, 1};
  return {};
}

/// The CPUs that fall to each device if the tasks and devices of the job divide evenly; otherwise 0.
std::uint64_t even_cpus_each(const Demand& d, const model::GresRequest& wish) {
  if (d.tasks == 0 || wish.per_job == 0) return 0;
  const std::uint64_t cpus = std::uint64_t{d.tasks} * d.cpus_per_task;
  const bool even = (d.tasks % wish.per_job == 0 || wish.per_job % d.tasks == 0) && cpus % wish.per_job == 0;
  return even ? cpus / wish.per_job : 0;
}

/// Cores by socket, while those that the job does not take are given up.
class CoreLimit {
 public:
  CoreLimit(const Demand& d, const NodeInfo& node, Near near, Cores free, std::uint32_t& cpus)
      : d_(d),
        node_(node),
        free_(free),
        cpus_(cpus),
        on_socket_(node.sockets),
        required_(node.sockets),
        tasks_(requested_tasks(d, node)),
        threads_(d.threads != 0 ? std::min<std::uint32_t>(d.threads, node.cpus_per_core) : node.cpus_per_core),
        first_attempt_(near == Near::should),
        only_near_(first_attempt_ || d.enforce_binding) {
    for (std::size_t s = 0; s < node.sockets; ++s) on_socket_[s] = count(free, s * node.cores, node.cores);
    total_ = std::accumulate(on_socket_.begin(), on_socket_.end(), 0U);
    if (d.tasks != 0 && d.tasks < tasks_.least && d.tasks_per_node == 0 && !first_attempt_) tasks_.least = d.tasks;
    if (d.follows(ClientRule::node_tasks_within_job) && d.tasks >= tasks_.least) tasks_.at_most(d.tasks);
    if (!d.overcommit) tasks_.at_most(cpus / d.cpus_per_task);
  }

  bool keep(GresRoom& room, const Progress* progress) {
    const model::GresRequest& wish = *room.wish;
    if (tasks_.most < tasks_.least) return false;
    if (wish.per_node && wish.per_task && wish.per_node / wish.per_task < tasks_.least) return false;
    has_cpus_each_ = has_cpus_each_ || (wish.cpus_each != 0 && (wish.per_task == 0 || d_.unit != Unit::socket));
    std::uint64_t each = cpus_each(d_, wish);
    if (each == 0 && first_attempt_ && d_.follows(ClientRule::divides_cpus_among_devices) && !room.pool->shared)
      each = even_cpus_each(d_, wish);
    const std::uint64_t most = devices_at_most(room, progress);
    std::uint64_t devices = gather(room, each, most);
    if (each != 0) devices = std::min(devices, cpus_ / each);
    if (most != 0 && (each != 0 || room.pool->shared || d_.follows(ClientRule::offers_usable_devices)))
      devices = std::min(devices, most);
    if (devices < least_of(wish).count || !limit_tasks(wish, each, devices)) return false;
    if (only_near_) drop_distant(0);
    if (tasks_.most != kNoVal32 && !trim(wish, each, devices)) return false;
    if (each != 0) room.total = std::min(room.total, cpus_ / each);
    if (d_.follows(ClientRule::offers_usable_devices)) room.total = std::min(room.total, devices);
    return room.total >= least_of(wish).count;
  }

  void finish() {
    if (!has_cpus_each_)
      cpus_ = std::min<std::uint64_t>(cpus_, std::max<std::uint64_t>(tasks_.most * d_.cpus_per_task, d_.cpus_per_node));
  }

 private:
  std::uint64_t cores_for(std::uint64_t cpus) const { return (cpus + threads_ - 1) / threads_; }

  std::uint64_t cores_of_tasks() const {
    const std::uint32_t per_core = cpus_per_core(d_, node_);
    const std::uint64_t cores =
        d_.tasks_per_core == 1 ? tasks_.most * cores_for(d_.cpus_per_task) : cores_for(tasks_.most * d_.cpus_per_task);
    const std::uint32_t least =
        d_.cpus_per_node - (d_.follows(ClientRule::allocates_min_cpus) ? 0 : d_.cpus_per_node % d_.cpus_per_task);
    return std::max<std::uint64_t>(cores, (least + per_core - 1) / per_core);
  }

  /// 0: no limit.
  std::uint64_t devices_at_most(const GresRoom& room, const Progress* progress) const {
    const model::GresRequest& wish = *room.wish;
    if (wish.per_job == 0 || room.most == 0) return room.most;
    std::int64_t left = progress ? progress->gres[static_cast<std::size_t>(&wish - d_.gres.data())]
                                 : static_cast<std::int64_t>(wish.per_job);
    const bool leaves_devices = d_.follows(ClientRule::leaves_device_per_node);
    if (leaves_devices) left -= std::max<std::int64_t>(progress ? progress->nodes : least_nodes(d_), 1) - 1;
    if (left <= 0 && !leaves_devices) return room.most;
    auto most = static_cast<std::uint64_t>(std::max<std::int64_t>(left, 1));
    if (wish.per_task != 0 && d_.follows(ClientRule::node_tasks_within_job))
      most = std::min(most, wish.per_task * tasks_.most);
    return std::min(room.most,
                    std::max({most, wish.per_node, wish.per_socket * d_.sockets, wish.per_task * tasks_.least}));
  }

  bool limit_tasks(const model::GresRequest& wish, std::uint64_t each, std::uint64_t devices) {
    if (each != 0 && d_.follows(ClientRule::device_cpus_limit_tasks)) {
      const std::uint64_t cpus = devices * each;
      tasks_.at_most(std::max(cpus < d_.cpus_per_node ? 0 : cpus / d_.cpus_per_task, tasks_.least));
    }
    if (wish.per_task != 0) tasks_.at_most(devices / wish.per_task);
    if (d_.tasks_by_gres && wish.name == "gpu") tasks_.at_most(devices * wish.tasks_each);
    tasks_.most -= tasks_.most % tasks_.least;
    return tasks_.most != 0;
  }

  void drop_from(std::uint32_t socket) {
    std::uint32_t core = (socket + 1U) * node_.cores - 1;
    while (!has(free_, core)) --core;
    clear(free_, core);
    --on_socket_[socket];
    --total_;
    cpus_ = std::min<std::uint32_t>(cpus_, total_ * cpus_per_core(d_, node_));
  }

  /// Gives up cores of sockets without the job's devices, but keeps `cores` in all.
  void drop_distant(std::uint64_t cores) {
    for (std::uint32_t s = 0; s < node_.sockets; ++s)
      while (!required_[s] && on_socket_[s] > 0 && total_ > cores) drop_from(s);
  }

  /// Which sockets the devices come from: those with most free cores first, until they are enough.
  std::uint64_t gather(GresRoom& room, std::uint64_t each, std::uint64_t most) {
    const model::GresRequest& wish = *room.wish;
    std::vector<std::uint32_t> order(node_.sockets);
    std::iota(order.begin(), order.end(), 0U);
    std::ranges::stable_sort(order, [&](std::uint32_t a, std::uint32_t b) { return on_socket_[a] > on_socket_[b]; });
    const std::uint64_t cores_least = cores_for(tasks_.least * d_.cpus_per_task);
    std::uint64_t sum = room.any;
    bool enough = false;
    for (const std::uint32_t s : order) {
      std::uint64_t here = s < room.by_socket.size() ? room.by_socket[s] : 0;
      if (only_near_ && each != 0) here = std::min(here, std::uint64_t{on_socket_[s]} * threads_ / each);
      const std::uint64_t with_any = room.any + here;
      if (with_any == 0 || wish.per_socket > with_any) {
        if (s < room.by_socket.size() && (wish.per_socket > with_any || d_.enforce_binding))
          room.total -= std::exchange(room.by_socket[s], 0);
        while (only_near_ && on_socket_[s] > 0 && total_ > cores_least) drop_from(s);
      }
      if (only_near_ && on_socket_[s] == 0) continue;
      sum += here;
      if ((!enough && here != 0) || room.any != 0) required_[s] = true;
      enough = enough || (most != 0 && sum >= most) || (wish.per_node != 0 && sum >= wish.per_node);
    }
    return sum;
  }

  /// Leaves as many cores as the tasks and devices need, spread over the sockets that are required.
  bool trim(const model::GresRequest& wish, std::uint64_t each, std::uint64_t devices) {
    tasks_.at_most(std::uint64_t{total_} * threads_);
    while (tasks_.most >= tasks_.least && cores_of_tasks() > total_) --tasks_.most;
    if (tasks_.most < tasks_.least) return d_.overcommit && wish.per_task == 0 && total_ != 0;
    const auto sockets = static_cast<std::uint64_t>(std::ranges::count(required_, true));
    if (wish.per_node != 0)
      devices = wish.per_node;
    else if (wish.per_socket != 0)
      devices = wish.per_socket * sockets;
    else if (wish.per_task != 0)
      devices = wish.per_task * tasks_.most;
    else if (d_.tasks_by_gres)
      devices = std::min(devices, tasks_.most / wish.tasks_each);
    const std::uint64_t cores =
        std::max({cores_of_tasks(), cores_for(devices * each), d_.enforce_binding ? sockets : 0});
    if (cores > total_ || (d_.enforce_binding && cores * cpus_per_core(d_, node_) > cpus_)) return false;
    if (d_.unit == Unit::socket && d_.follows(ClientRule::gres_keeps_whole_sockets)) return true;
    drop_distant(cores);
    while (total_ > cores)
      drop_from(static_cast<std::uint32_t>(std::ranges::max_element(on_socket_) - on_socket_.begin()));
    return true;
  }

  const Demand& d_;
  const NodeInfo& node_;
  Cores free_;
  std::uint32_t& cpus_;
  std::vector<std::uint32_t> on_socket_;
  std::vector<bool> required_;
  TaskRange tasks_;
  std::uint32_t total_ = 0, threads_;
  bool first_attempt_, only_near_, has_cpus_each_ = false;
};

}  // namespace

bool fit_cores(const Demand& d, const NodeInfo& node, std::vector<GresRoom>& rooms, Near near, Cores free,
               std::uint32_t& cpus, const Progress* progress) {
  if (d.whole_node) {
    cpus -= cpus % d.cpus_per_task;
    return cpus != 0;
  }
  for (const GresRoom& room : rooms)
    if (room.pool->count_only && room.wish->per_task != 0) {
      const std::uint64_t tasks = std::min<std::uint64_t>(room.total / room.wish->per_task, cpus);
      cpus = std::min<std::uint64_t>(cpus, std::max<std::uint64_t>(tasks * d.cpus_per_task, d.cpus_per_node));
    }
  if (std::ranges::all_of(rooms, [](const GresRoom& room) { return room.pool->count_only; })) return cpus != 0;
  CoreLimit limit(d, node, near, free, cpus);
  for (GresRoom& room : rooms)
    if (!room.pool->count_only && !limit.keep(room, progress)) return false;
  limit.finish();
  return cpus != 0;
}

}  // namespace flurm::sched

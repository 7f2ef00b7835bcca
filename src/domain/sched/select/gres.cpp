// sched/select/gres.cpp — what a node can give of generic resources, and the cores that go with it.
#include "sched/select/gres.hpp"

#include <algorithm>
#include <numeric>

#include "sched/select/offer.hpp"

namespace flurm::sched {
namespace {

using model::GresGroup;
using model::GresPool;
using model::GresUse;
using model::GresRequest;

GresUse use_of(const GresPool& pool, const NodeUse& use) {
  GresUse sum;
  sum.on_device.resize(pool.devices);
  sum.of_type.resize(pool.types.size());
  for (const model::GresShare& share : use.gres)
    if (share.name == pool.name) model::add_gres_use(sum, pool, share);
  return sum;
}

/// Devices that are in use in another form: as parts of gpus, or as gpus.
std::vector<Word> used_otherwise(const NodeInfo& node, const GresPool& pool, const NodeUse& use) {
  std::vector<Word> mask;
  if (!pool.shared && pool.name != "gpu") return mask;
  for (const GresPool& other : node.gres) {
    if (&other == &pool || !(pool.shared ? other.name == "gpu" || other.shared : other.shared)) continue;
    for (const model::GresShare& share : use.gres)
      if (share.name == other.name)
        for (std::uint32_t device = 0; device < pool.devices; ++device)
          if (model::has_device(share.devices, device)) model::set_device(mask, device);
  }
  return mask;
}

bool socket_has(const NodeInfo& node, std::span<const Word> cores, std::uint32_t socket) {
  for (std::uint32_t core = socket * node.cores; core < (socket + 1u) * node.cores; ++core)
    if (model::has_device(cores, core)) return true;
  return false;
}

/// The one socket that a group is counted for; node.sockets when it lies near all, or (if `bound`) none that has a free
/// core.
std::uint32_t socket_of(const NodeInfo& node, const GresGroup& group, bool bound, ConstCores free, bool& everywhere) {
  everywhere = true;
  for (std::uint32_t s = 0; s < node.sockets && everywhere && !group.cores.empty(); ++s)
    everywhere = socket_has(node, group.cores, s);
  if (everywhere) return node.sockets;
  for (std::uint32_t s = 0; s < node.sockets; ++s) {
    if (bound && count(free, s * node.cores, node.cores) == 0) continue;
    if (socket_has(node, group.cores, s)) return s;
  }
  return node.sockets;
}

void count_devices(const Demand& d, const NodeInfo& node, const NodeUse& use, ConstCores free, GresRoom& room) {
  const GresPool& pool = *room.pool;
  const GresUse held = use_of(pool, use);
  const std::vector<Word> elsewhere = used_otherwise(node, pool, use);
  room.by_socket.assign(node.sockets, 0);
  room.socket_devices.assign(node.sockets, {});
  for (const GresGroup& group : pool.groups) {
    if (!room.wish->type.empty() && group.type != room.wish->type) continue;
    bool everywhere = false;
    const std::uint32_t socket = socket_of(node, group, d.enforce_binding, free, everywhere);
    if (socket == node.sockets && !everywhere) continue;
    std::vector<Word>& devices = everywhere ? room.any_devices : room.socket_devices[socket];
    std::uint64_t available = 0;
    for (std::uint32_t device = group.first; device < group.first + group.devices; ++device) {
      if (model::has_device(elsewhere, device)) continue;
      const std::uint64_t used = held.on_device[device];
      if (pool.shared && pool.one_sharing && held.count != 0 && used == 0) continue;
      const std::uint64_t here =
          (pool.shared ? group.count : 1) - std::min<std::uint64_t>(used, pool.shared ? group.count : 1);
      if (here == 0) continue;
      model::set_device(devices, device);
      available += here;
    }
    if (pool.shared) available = usable_shares(d, *room.wish, available);
    if (pool.shared && (!d.shares_span_devices || pool.one_sharing)) room.most = std::max(room.most, available);
    (everywhere ? room.any : room.by_socket[socket]) += available;
    room.total += available;
  }
}

/// Where devices are not told apart, there are only numbers.
void count_types(const NodeUse& use, std::uint64_t least, GresRoom& room) {
  const GresPool& pool = *room.pool;
  const GresUse held = use_of(pool, use);
  const std::uint64_t left = pool.count - std::min(pool.count, held.count);
  if (pool.types.empty()) {
    room.any = room.wish->type.empty() && left >= least ? left : 0;
  } else {
    for (std::size_t t = 0; t < pool.types.size(); ++t) {
      const model::GresType& type = pool.types[t];
      if (!room.wish->type.empty() && type.name != room.wish->type) continue;
      const std::uint64_t here = std::min(left, type.count - std::min(type.count, held.of_type[t]));
      if (here >= least) room.any += here;
    }
    room.any = std::min(room.any, left);
  }
  room.total = room.any;
}

/// --gpus-per-socket: sockets that have too few give none, the others no more than wanted.
void keep_to_sockets(const Demand& d, const NodeInfo& node, Cores free, GresRoom& room) {
  const std::uint64_t wanted = room.wish->per_socket;
  if (wanted == 0 || room.by_socket.empty()) return;
  for (std::uint32_t s = 0; s < node.sockets; ++s) {
    std::uint64_t& here = room.by_socket[s];
    const std::uint64_t kept = here < wanted ? 0 : wanted;
    if (kept == 0 && room.any == 0 && d.enforce_binding) clear(free, s * node.cores, node.cores);
    room.total -= here - kept;
    here = kept;
  }
}

bool binds_to_one_socket(const Demand& d, const GresRequest& wish) {
  if (wish.per_job == 0 || wish.per_socket != 0 || d.follows(ClientRule::binding_spans_sockets)) return false;
  return d.enforce_binding && !d.whole_node && d.min_cpus < 2 * d.min_nodes;
}

/// Of equal sockets, the last.
void keep_richest_socket(const NodeInfo& node, Cores free, GresRoom& room) {
  const auto richest = std::max_element(room.by_socket.rbegin(), room.by_socket.rend());
  for (std::uint32_t s = 0; s < room.by_socket.size(); ++s)
    if (room.by_socket[s] != 0 && &room.by_socket[s] != &*richest) clear(free, s * node.cores, node.cores);
}

std::uint64_t least_here(const Demand& d, const GresRequest& wish) {
  std::uint64_t least = std::max<std::uint64_t>(wish.per_node, 1);
  if (wish.per_socket != 0) least = std::max(least, wish.per_socket * std::max<std::uint64_t>(d.sockets, 1));
  if (wish.per_task != 0) least = std::max(least, wish.per_task * std::max<std::uint64_t>(d.tasks_per_node, 1));
  return least;
}

/// Limits by CPUs and memory for each; false when too few are left.
bool limit(const Demand& d, const NodeInfo& node, const NodeUse& use, ConstCores free, GresRoom& room) {
  const GresRequest& wish = *room.wish;
  if (d.enforce_binding)
    for (std::uint32_t s = 0; s < room.by_socket.size(); ++s)
      if (count(free, s * node.cores, node.cores) == 0) room.total -= std::exchange(room.by_socket[s], 0);
  const auto at_most = [&](std::uint64_t most) { room.most = room.most == 0 ? most : std::min(room.most, most); };
  if (!d.all_gres && wish.per_node != 0)
    at_most(wish.per_node);
  else if (!d.all_gres && wish.per_job != 0)
    at_most(wish.per_job);
  if (const std::uint32_t cpus = cpus_each(d, wish)) {
    const std::uint64_t most = std::uint64_t{count(free)} * node.cpus_per_core / cpus;
    if (most == 0) return false;
    at_most(most);
  }
  if (wish.memory_each_mib != 0 && d.counts_memory) {
    const std::uint64_t most = (node.memory_mib - std::min(node.memory_mib, use.memory_mib)) / wish.memory_each_mib;
    if (most == 0) return false;
    at_most(most);
    room.total = std::min(room.total, most);
  }
  const std::uint64_t of_tasks =
      wish.per_task * std::min<std::uint64_t>(d.tasks_per_node, d.tasks / std::max(least_nodes(d), 1U));
  const std::uint64_t least =
      d.all_gres && !room.pool->shared ? std::max<std::uint64_t>({wish.per_node, of_tasks, 1}) : least_here(d, wish);
  return room.total >= least && (room.most == 0 || room.most >= least);
}

/// Of a device that has so many shares, or is one.
std::uint64_t free_on(std::uint32_t device, std::uint64_t shares, const GresPool& pool, const NodeUse& use) {
  for (const model::GresShare& share : use.gres) {
    if (!model::has_device(share.devices, device) || share.count == model::kNeverUsedUp || share.name != pool.name) continue;
    shares -= std::min(shares, pool.shared ? share.shares_on(device) : 1);
  }
  return shares;
}

}  // namespace

std::uint64_t usable_shares(const Demand& d, const GresRequest& wish, std::uint64_t free) {
  if (wish.per_task == 0) return free;
  return std::min<std::uint64_t>(free / wish.per_task, d.one_task_per_device ? 1 : free) * wish.per_task;
}

std::uint64_t free_shares(const NodeInfo& node, const GresPool& pool, const GresGroup& group, const NodeUse& use) {
  if (!node.is_in_service(pool, group.first)) return 0;
  return model::has_device(used_otherwise(node, pool, use), group.first) ? 0 : free_on(group.first, group.count, pool, use);
}

bool has_free(const GresNeed& need, const NodeInfo& node, const NodeUse& use) {
  const auto pool = std::ranges::find(node.gres, need.name, &GresPool::name);
  if (pool == node.gres.end()) return false;
  if (pool->devices == 0) {
    std::uint64_t left = pool->count;
    for (const model::GresShare& share : use.gres)
      if (share.name == need.name) left -= std::min(left, share.used_up());
    return left >= need.count;
  }
  std::uint64_t free = 0;
  for (const GresGroup& group : pool->groups) {
    if (!need.type.empty() && group.type != need.type) continue;
    for (std::uint32_t device = group.first; device < group.first + group.devices && free < need.count; ++device)
      if (node.is_in_service(*pool, device)) free += free_on(device, pool->shared ? group.count : 1, *pool, use);
  }
  return free >= need.count;
}

std::vector<GresRoom> gres_rooms(const Demand& d, const NodeInfo& node, const NodeUse& use, Near near, Cores free) {
  std::vector<GresRoom> rooms;
  for (const GresRequest& wish : d.gres) {
    GresRoom room;
    room.wish = &wish;
    const auto pool = std::ranges::find(node.gres, wish.name, &GresPool::name);
    if (pool == node.gres.end() || pool->count == 0) return {};
    room.pool = &*pool;
    if (pool->devices != 0)
      count_devices(d, node, use, free, room);
    else
      count_types(use, std::max({wish.per_node, wish.per_socket, wish.per_task, std::uint64_t{1}}), room);
    keep_to_sockets(d, node, free, room);
    if (near == Near::should && binds_to_one_socket(d, wish)) keep_richest_socket(node, free, room);
    if (room.total < least_of(wish).count) return {};
    if (!limit(d, node, use, free, room)) return {};
    rooms.push_back(std::move(room));
  }
  // Kinds that are near some sockets choose first.
  std::ranges::stable_sort(rooms, {}, [](const GresRoom& room) {
    return (room.pool->told_apart ? 0 : 2) + (room.wish->per_socket != 0 ? 0 : 1);
  });
  return rooms;
}

std::uint32_t cpus_each(const Demand& d, const GresRequest& wish) {
  if (wish.cpus_each != 0) return wish.cpus_each;
  return wish.tasks_each * std::uint32_t{d.cpus_per_task};
}

}  // namespace flurm::sched

// sched/select/gres_pick.cpp — which devices a job gets on the nodes that were chosen for it.
// Source: slurm 22.05 select/cons_common gres_select_filter.c gres_select_filter_select_and_set().
#include <algorithm>
#include <iterator>

#include "sched/select/gres.hpp"

namespace flurm::sched {
namespace {

using model::GresPool;
using model::GresRequest;

/// One wish on one node: devices are taken out of the room's masks.
class Picking {
 public:
  Picking(const GresNode& node, const GresRoom& room, const Demand& d, std::uint32_t tasks)
      : node_(*node.node), room_(room), cores_on_(node_.sockets), taken_(), tasks_on_(node_.sockets) {
    for (std::uint32_t s = 0; s < node_.sockets; ++s) cores_on_[s] = count(node.cores, s * node_.cores, node_.cores);
    deal_tasks(d, std::max(tasks, 1U));
    for (std::uint32_t cores : cores_on_) used_.push_back(cores != 0);
    reach_sockets(d.sockets);
    links_.assign(room.pool->links.empty() ? 0 : room.pool->devices, 0);
  }

  std::uint64_t taken() const { return count_; }
  const std::vector<Word>& devices() const { return taken_; }
  std::uint32_t total_cores() const {
    std::uint32_t sum = 0;
    for (std::uint32_t cores : cores_on_) sum += cores;
    return sum;
  }

  /// Takes each socket's part of `wanted`, in proportion to the job's cores there.
  void in_proportion(std::uint64_t wanted) {
    for (std::uint32_t s = 0; s < node_.sockets && links_.empty(); ++s)
      take(s, wanted * cores_on_[s] / std::max(total_cores(), 1U), 0);
  }

  /// RestrictedCoresPerGPU: the GPUs that the job's restricted cores were kept for, but no more than `wanted`.
  void for_restricted_cores(ConstCores cores, std::uint64_t wanted) {
    std::vector<std::uint64_t> restricted(node_.sockets);
    for (const Bitmap& of_group : node_.gpu_cores)
      of_group.for_each([&](std::size_t core) { restricted[core / node_.cores] += has(cores, core); });
    for (std::uint32_t s = 0; s < node_.sockets; ++s)
      take(s, std::min((restricted[s] + node_.cores_per_gpu - 1) / node_.cores_per_gpu, wanted - count_), 0);
  }

  /// 22.05 begins with one near each socket that the job uses.
  void one_per_socket(std::uint64_t wanted) {
    for (std::int64_t s = -1; s < node_.sockets && count_ < wanted; ++s)
      if (s < 0 || uses(s)) take(s, 1, 0);
  }

  /// Near the job's sockets, then any: those best linked to the ones taken come first.
  void for_node(std::uint64_t wanted) {
    for (int link = best_link(); link >= 0 && count_ < wanted; --link)
      for (std::int64_t s = -1; s < node_.sockets && count_ < wanted; ++s)
        if (s < 0 || uses(s)) take(s, wanted - count_, link);
    for (int link = best_link(); link >= 0 && count_ < wanted; --link)
      for (std::int64_t s = 0; s < node_.sockets && count_ < wanted; ++s)
        if (!uses(s)) take(s, wanted - count_, link);
  }

  void for_sockets(std::uint64_t each) {
    for (std::int64_t s = 0; s < node_.sockets; ++s) {
      if (!uses(s)) continue;
      const std::uint64_t before = count_;
      take(s, each, 0);
      take(-1, each - (count_ - before), 0);
    }
  }

  void for_tasks(std::uint64_t each) {
    std::uint64_t tasks = 0;
    for (std::int64_t s = -1; s < node_.sockets; ++s) {
      if (s >= 0) tasks += tasks_on_[static_cast<std::size_t>(s)];
      if (s < 0) tasks += tasks_on_.front();  // what is near no socket serves the first ones
      if (s > 0 && tasks_on_[static_cast<std::size_t>(s)] == 0) continue;
      if (s == 0) tasks = tasks_on_.front();
      if (count_ < tasks * each) take(s, tasks * each - count_, 0);
    }
    const std::uint64_t wanted = all_tasks() * each;
    for (int link = best_link(); link >= 0 && count_ < wanted; --link)
      for (std::int64_t s = -1; s < node_.sockets && count_ < wanted; ++s) take(s, wanted - count_, link);
  }
  std::uint64_t all_tasks() const {
    std::uint64_t sum = 0;
    for (std::uint32_t tasks : tasks_on_) sum += tasks;
    return sum;
  }

  /// Near the job's sockets; at least one wherever it lies. Of more than `wanted`, those are kept that are linked best.
  void for_job_near(std::uint64_t wanted) {
    const bool linked = wanted > 1 && !links_.empty();
    const std::uint64_t most = linked ? room_.pool->devices : wanted;
    for (std::int64_t s = -1; s < node_.sockets && count_ < most; ++s)
      if (s < 0 || uses(s)) take(s, most - count_, 0);
    for (std::int64_t s = 0; s < node_.sockets && count_ == 0; ++s)
      if (!uses(s)) take(s, 1, 0);
    if (linked && count_ > wanted) keep_best_linked(wanted);
  }
  void for_job_anywhere(std::uint64_t wanted) {
    for (std::int64_t s = -1; s < node_.sockets && count_ < wanted; ++s) take(s, wanted - count_, 0);
  }

  std::uint32_t sockets() const { return static_cast<std::uint32_t>(std::ranges::count(used_, true)); }
  bool uses(std::int64_t socket) const { return used_[static_cast<std::size_t>(socket)]; }

 private:
  /// A job that asks for more sockets than its cores lie on has devices near others, too.
  void reach_sockets(std::uint32_t wanted) {
    for (std::uint32_t s = 0; s < room_.socket_devices.size() && sockets() < wanted; ++s)
      if (const std::uint64_t free = model::device_count(room_.socket_devices[s]); free != 0 && !used_[s])
        used_[s] = free >= room_.wish->per_socket;
  }

  /// Tasks by socket.
  void deal_tasks(const Demand& d, std::uint32_t left) {
    const bool follows_cores = d.follows(ClientRule::socket_tasks_follow_cores);
    const std::uint32_t threads = follows_cores && d.threads != 0 ? d.threads : node_.cpus_per_core;
    const std::uint32_t cpus = d.unit == Unit::cpu ? d.cpus_per_task : total_cores() * node_.cpus_per_core / left;
    const std::uint32_t each = follows_cores ? std::max(cpus, 1U) : 1;
    const std::uint32_t per_core = d.tasks_per_core != 0 ? d.tasks_per_core : threads / each;
    const std::uint32_t task_cores = std::max(each / threads, 1U);
    for (std::uint32_t s = 0; s < node_.sockets; ++s) {
      std::uint32_t fit = per_core != 0 ? cores_on_[s] * per_core : (cores_on_[s] + task_cores - 1) / task_cores;
      if (d.tasks_per_socket != 0) fit = std::min<std::uint32_t>(fit, d.tasks_per_socket);
      tasks_on_[s] = std::min(left, fit);
      left -= tasks_on_[s];
    }
    for (std::uint32_t s = 0; left > 0 && s < node_.sockets; ++s)
      if (cores_on_[s] != 0) tasks_on_[s] += std::exchange(left, 0);
  }

  /// Up to `most` devices near a socket, -1: near none in particular, with at least so many links.
  void take(std::int64_t socket, std::uint64_t most, int link) {
    if (socket >= 0 && static_cast<std::size_t>(socket) >= room_.socket_devices.size()) return;
    const std::vector<Word>& from =
        socket < 0 ? room_.any_devices : room_.socket_devices[static_cast<std::size_t>(socket)];
    for (std::uint32_t device = 0; device < room_.pool->devices && most > 0; ++device) {
      if (!model::has_device(from, device) || model::has_device(taken_, device)) continue;
      if (!links_.empty() && links_[device] < link) continue;
      model::set_device(taken_, device);
      ++count_;
      --most;
      for (std::uint32_t other = 0; other < links_.size(); ++other)
        if (other != device) links_[other] += std::max(room_.pool->links[device][other], 0);
    }
  }

  int best_link() const {
    const auto best = std::ranges::max_element(links_);
    return best == links_.end() ? 0 : *best;
  }

  void keep_best_linked(std::uint64_t wanted) {
    const auto& links = room_.pool->links;
    std::uint32_t center = 0;
    int best = -1;
    for (std::uint32_t a = 0; a < links.size(); ++a)
      for (std::uint32_t b = a + 1; b < links.size(); ++b)
        if (model::has_device(taken_, a) && model::has_device(taken_, b) && links[a][b] > best) {
          best = links[a][b];
          center = a;
        }
    while (count_ > wanted) {
      std::uint32_t worst = room_.pool->devices;
      for (std::uint32_t device = 0; device < room_.pool->devices; ++device)
        if (device != center && model::has_device(taken_, device) &&
            (worst == room_.pool->devices || links[center][device] < links[center][worst]))
          worst = device;
      taken_[worst / 64] &= ~(Word{1} << (worst % 64));
      --count_;
    }
  }

  const NodeInfo& node_;
  const GresRoom& room_;
  std::vector<std::uint32_t> cores_on_;
  std::vector<bool> used_;  // sockets
  std::vector<Word> taken_;
  std::vector<std::uint32_t> tasks_on_;
  std::vector<int> links_;  // by device: to those taken
  std::uint64_t count_ = 0;
};

/// The entry of `out` for a group's type; a new one if there is none.
model::GresShare& entry_for(const GresPool& pool, const model::GresGroup& group, std::vector<model::GresShare>& out) {
  const auto same = std::ranges::find_if(
      out, [&](const model::GresShare& share) { return share.name == pool.name && share.type == group.type; });
  if (same != out.end()) return *same;
  return out.emplace_back(model::GresShare{.name = pool.name, .type = group.type, .device_count = pool.devices});
}

/// Takes the shares of one request on one node.
/// Source: slurm 26.05 select/cons_tres gres_select_filter.c _set_shared_node_bits(), _set_shared_task_bits().
class SharePicker {
 public:
  SharePicker(const Demand& d, GresNode& node, const GresRoom& room, const Picking& picking)
      : d_(d), node_(node), room_(room) {
    add_candidates(room.any_devices);
    for (const bool near : {true, false})
      for (std::uint32_t s = 0; s < room.socket_devices.size(); ++s)
        if (picking.uses(s) == near) add_candidates(room.socket_devices[s]);
  }

  bool pick(std::uint64_t wanted) {
    const std::uint64_t per_task = room_.wish->per_task;
    const bool may_span = d_.shares_span_devices && !room_.pool->one_sharing;
    if (!may_span || per_task == 0) {
      const auto one = std::ranges::find_if(candidates_, [&](const Candidate& each) { return each.free >= wanted; });
      if (one != candidates_.end()) {
        take(*one, wanted);
        return true;
      }
    }
    if (!may_span) return false;
    for (const Candidate& each : candidates_) {
      const std::uint64_t shares = std::min(wanted, usable_shares(d_, *room_.wish, each.free));
      take(each, shares);
      wanted -= shares;
    }
    return wanted == 0;
  }

 private:
  struct Candidate {
    const model::GresGroup* group = nullptr;
    std::uint64_t free = 0;
  };

  void add_candidates(const std::vector<Word>& devices) {
    const auto first = std::ssize(candidates_);
    const model::GresShare kind{.name = room_.pool->name};
    for (const model::GresGroup& group : room_.pool->groups) {
      if (!model::has_device(devices, group.first)) continue;
      const std::uint64_t used = model::shares_in_use(node_.use->gres, kind, group.first);
      if (used < group.count) candidates_.push_back({&group, group.count - used});
    }
    if (d_.least_loaded_device)
      std::stable_sort(candidates_.begin() + first, candidates_.end(), [](const Candidate& a, const Candidate& b) {
        return a.free * b.group->count > b.free * a.group->count;
      });
    if (d_.fullest_device) std::ranges::stable_sort(candidates_, {}, &Candidate::free);
  }

  void take(const Candidate& from, std::uint64_t shares) {
    if (shares != 0) entry_for(*room_.pool, *from.group, node_.taken).add_shares(from.group->first, shares);
  }

  const Demand& d_;
  GresNode& node_;
  const GresRoom& room_;
  std::vector<Candidate> candidates_;  // best first
};

/// Adds whole devices, with an entry for each type.
void add_devices(const GresPool& pool, const std::vector<Word>& mask, std::vector<model::GresShare>& out) {
  for (const model::GresGroup& group : pool.groups)
    for (std::uint32_t device = group.first; device < group.first + group.devices; ++device) {
      if (!model::has_device(mask, device)) continue;
      model::GresShare& share = entry_for(pool, group, out);
      if (pool.shared) {
        share.add_shares(device, group.count);
      } else {
        model::set_device(share.devices, device);
        ++share.count;
      }
    }
}

/// The same where there are numbers only.
void add_counts(const GresNode& node, const GresRoom& room, std::uint64_t wanted, std::vector<model::GresShare>& out) {
  const GresPool& pool = *room.pool;
  const auto add = [&](const std::string& type, std::uint64_t count) {
    if (count != 0) out.push_back({.name = pool.name, .type = type, .count = count, .device_count = 0, .devices = {}});
  };
  if (pool.types.empty()) return add("", wanted);
  for (const model::GresType& type : pool.types) {
    if (!room.wish->type.empty() && type.name != room.wish->type) continue;
    std::uint64_t left = type.count;
    for (const model::GresShare& share : node.use->gres)
      if (share.name == pool.name && share.type == type.name) left -= std::min(left, share.used_up());
    const std::uint64_t here = std::min(left, wanted);
    add(type.name, here);
    wanted -= here;
  }
}

void mark_never_used_up(const NodeInfo& node, std::vector<model::GresShare>& shares) {
  for (const GresPool& pool : node.gres)
    for (model::GresShare& share : shares)
      if (pool.never_used_up && share.name == pool.name) share.count = model::kNeverUsedUp;
}

/// One wish of a job, on all of its nodes.
class WishPicker {
 public:
  WishPicker(const Demand& d, const GresRequest& wish, std::vector<GresNode>& nodes) : d_(d), wish_(wish), nodes_(nodes) {}

  bool pick() {
    std::vector<const GresRoom*> rooms;
    std::vector<Picking> pickings;
    for (const GresNode& node : nodes_) {
      const auto room = std::ranges::find(node.rooms, &wish_, &GresRoom::wish);
      if (room == node.rooms.end()) return false;
      rooms.push_back(&*room);
    }
    const std::vector<std::uint32_t> tasks = tasks_with_devices(rooms);
    pickings.reserve(nodes_.size());
    for (std::size_t i = 0; i < nodes_.size(); ++i) pickings.emplace_back(nodes_[i], *rooms[i], d_, tasks[i]);
    std::uint64_t total = 0;
    std::vector<std::uint64_t> counts(nodes_.size());
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const std::uint64_t others = nodes_.size() - i - 1;  // each gets one at least
      if (!pick_on(i, *rooms[i], pickings[i], total, others, counts[i])) return false;
      total += counts[i];
    }
    for (const bool within_cpus : {true, false})  // first where the job already has the CPUs of --cpus-per-gpu
      for (std::size_t i = 0; counted_for_job() && i < nodes_.size() && total < wish_.per_job; ++i) {
        if (rooms[i]->pool->devices == 0) continue;
        std::uint64_t most = counts[i] + wish_.per_job - total;
        const std::uint32_t cpus = pickings[i].total_cores() * nodes_[i].node->cpus_per_core;
        if (within_cpus && wish_.cpus_each != 0) most = std::min<std::uint64_t>(most, cpus / wish_.cpus_each);
        pickings[i].for_job_anywhere(most);
        total += pickings[i].taken() - counts[i];
        counts[i] = pickings[i].taken();
      }
    // As in Slurm, --gpus-per-socket wins over --gpus where the job has too few sockets for both.
    const bool by_sockets = wish_.per_socket != 0 && wish_.per_task == 0;
    if (wish_.per_job != 0 && total < wish_.per_job && !by_sockets) return false;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (rooms[i]->pool->devices == 0)
        add_counts(nodes_[i], *rooms[i], counts[i], nodes_[i].taken);
      else if (!rooms[i]->pool->shared)
        add_devices(*rooms[i]->pool, pickings[i].devices(), nodes_[i].taken);
    }
    return true;
  }

 private:
  bool counted_for_job() const { return !wish_.per_node && !wish_.per_socket && !wish_.per_task; }

  /// CPUs beyond those of the tasks, as with --mincpus, were dealt as further tasks. Those get no devices.
  std::vector<std::uint32_t> tasks_with_devices(const std::vector<const GresRoom*>& rooms) const {
    std::vector<std::uint32_t> tasks(nodes_.size(), 1);
    if (wish_.per_task == 0) return tasks;
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const std::uint64_t most = d_.tasks_per_node != 0 ? d_.tasks_per_node : rooms[i]->total / wish_.per_task;
      sum += tasks[i] = std::min<std::uint64_t>(d_.overcommit && d_.tasks_per_node != 0 ? most : nodes_[i].tasks, most);
    }
    if (d_.tasks == 0 || (d_.tasks_per_node != 0 && !d_.partial_nodes)) return tasks;
    for (std::uint32_t level = std::ranges::max(tasks); level > 1 && sum > d_.tasks; --level)
      for (std::size_t i = tasks.size(); i-- > 0 && sum > d_.tasks;) {
        if (tasks[i] != level) continue;
        --tasks[i];
        --sum;
      }
    for (std::uint64_t before = 0; d_.overcommit && std::exchange(before, sum) != sum;)
      for (std::size_t i = 0; i < tasks.size() && sum < d_.tasks; ++i) {
        if (tasks[i] >= rooms[i]->total / wish_.per_task) continue;
        ++tasks[i];
        ++sum;
      }
    return tasks;
  }

  /// What the choice of nodes counted on for the next node. Nodes beyond the job's count keep their whole offer.
  std::uint64_t counted_on(const GresNode& node) {
    std::uint64_t here = node.offered[static_cast<std::size_t>(&wish_ - d_.gres.data())];
    if (counted_ < wish_.per_job) here = std::min(here, wish_.per_job - counted_);
    counted_ += here;
    return here;
  }

  bool pick_on(std::size_t i, const GresRoom& room, Picking& picking, std::uint64_t total, std::uint64_t others,
               std::uint64_t& count) {
    GresNode& node = nodes_[i];
    std::uint64_t wanted = 0;
    const std::uint64_t for_others = std::min(wish_.per_job - std::min(wish_.per_job, total), others);
    const std::uint64_t left = wish_.per_job - std::min(wish_.per_job, total) - for_others;
    if (wish_.per_node != 0)
      wanted = wish_.per_node;
    else if (wish_.per_socket != 0)
      wanted = wish_.per_socket * std::max(picking.sockets(), 1u);
    else if (wish_.per_task != 0)
      wanted = wish_.per_task * picking.all_tasks();
    else
      wanted = std::min(left, room.total);
    if (room.pool->devices == 0) {
      count = wanted;
      return wanted <= room.total;
    }
    if (room.pool->shared) {
      count = wanted;
      return SharePicker(d_, node, room, picking).pick(wanted);
    }
    const bool restricts = wish_.name == "gpu" && !node.node->gpu_cores.empty();
    const bool follows_cores = d_.follows(ClientRule::devices_follow_cores);
    if (restricts && !counted_for_job() && wish_.per_socket == 0) {
      picking.for_restricted_cores(node.cores, wanted);
      picking.for_node(wanted);
    } else if (wish_.per_node != 0) {
      if (follows_cores) picking.in_proportion(wanted);
      if (!follows_cores || !room.pool->links.empty()) picking.one_per_socket(wanted);
      picking.for_node(wanted);
    } else if (wish_.per_socket != 0) {
      picking.for_sockets(wish_.per_socket);
    } else if (wish_.per_task != 0) {
      picking.for_tasks(wish_.per_task);
    } else {
      std::uint64_t most = left;
      const std::uint32_t cpus = cpus_each(d_, wish_);
      if (cpus != 0) most = std::min<std::uint64_t>(most, picking.total_cores() * node.node->cpus_per_core / cpus);
      const bool by_device = room.pool->told_apart || std::ranges::any_of(node.node->gres, &GresPool::shared);
      const bool as_counted = d_.follows(ClientRule::takes_counted_devices);
      if (as_counted && by_device) most = std::min(most, counted_on(node));
      if (as_counted && (by_device || left != 0)) most = std::max<std::uint64_t>(most, 1);
      if (restricts)
        picking.for_restricted_cores(node.cores, most);
      else if (follows_cores)
        picking.in_proportion(most);
      picking.for_job_near(most);
    }
    count = picking.taken();
    return counted_for_job() || count >= wanted;
  }

  const Demand& d_;
  const GresRequest& wish_;
  std::vector<GresNode>& nodes_;
  std::uint64_t counted_ = 0;
};

}  // namespace

bool pick_gres(const Demand& d, std::vector<GresNode>& nodes) {
  for (const GresRequest& wish : d.gres)
    if (!WishPicker(d, wish, nodes).pick()) return false;
  for (GresNode& node : nodes) {
    const auto place = [&](const model::GresShare& share) {
      return std::ranges::find(node.node->gres, share.name, &GresPool::name) - node.node->gres.begin();
    };
    std::ranges::stable_sort(node.taken, {}, place);
    mark_never_used_up(*node.node, node.taken);
  }
  return true;
}

std::uint32_t add_cores_near(const NodeInfo& node, const std::vector<model::GresShare>& gres, ConstCores offered,
                             Cores cores) {
  std::uint32_t added = 0;
  const auto add_for = [&](const model::GresGroup& group) {
    std::uint32_t candidate = kNoVal32;
    for (std::uint32_t core = 0; core < node.core_count(); ++core) {
      if (!model::has_device(group.cores, core)) continue;
      if (count(cores, core - core % node.cores, node.cores) != 0) return;
      if (has(offered, core)) candidate = std::min(candidate, core);
    }
    if (candidate == kNoVal32) return;
    set(cores, candidate);
    ++added;
  };
  for (const model::GresShare& share : gres)
    for (const model::GresGroup& group : std::ranges::find(node.gres, share.name, &GresPool::name)->groups)
      for (std::uint32_t device = group.first; device < group.first + group.devices; ++device)
        if (model::has_device(share.devices, device)) add_for(group);
  return added;
}

std::vector<model::GresShare> all_gres(const Demand& d, const NodeInfo& node,
                                       const std::vector<model::GresShare>& asked) {
  const auto shared = std::ranges::find_if(d.gres, model::is_shared_gres, &GresRequest::name);
  const std::string form_of_gpus = shared == d.gres.end() ? "gpu" : shared->name;
  std::vector<model::GresShare> out;
  for (const GresPool& pool : node.gres) {
    if (pool.on_request)
      std::ranges::copy_if(asked, std::back_inserter(out), [&](const auto& share) { return share.name == pool.name; });
    if ((pool.shared || pool.name == "gpu") && pool.name != form_of_gpus) continue;
    if (pool.on_request || pool.count == 0) continue;
    if (pool.devices == 0) {
      for (const model::GresType& type : pool.types) out.push_back({pool.name, type.name, type.count, 0, {}});
      if (pool.types.empty()) out.push_back({pool.name, "", pool.count, 0, {}});
      continue;
    }
    std::vector<Word> all;
    const std::uint32_t devices = pool.shared && pool.one_sharing ? 1 : pool.devices;
    for (std::uint32_t device = 0, taken = 0; device < pool.devices && taken < devices; ++device) {
      if (!node.is_in_service(pool, device)) continue;
      model::set_device(all, device);
      ++taken;
    }
    add_devices(pool, all, out);
  }
  mark_never_used_up(node, out);
  return out;
}

}  // namespace flurm::sched

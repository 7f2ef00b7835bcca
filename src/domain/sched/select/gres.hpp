// sched/select/gres.hpp — generic resources of one node for one job: how many it may have, near which cores, and which it
// gets.
//
// A device may lie near some sockets. Where it can, a job gets cores there; with --gres-flags=enforce-binding it must.
// Source: slurm 22.05 select/cons_tres gres_sched.c, select/cons_common gres_select_filter.c.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "model/gres.hpp"
#include "sched/select/cluster.hpp"
#include "sched/select/offer.hpp"
#include "sched/types/cores.hpp"
#include "sched/types/demand.hpp"

namespace flurm::sched {

/// What a node can give of one wish.
struct GresRoom {
  const model::GresRequest* wish = nullptr;
  const model::GresPool* pool = nullptr;
  std::uint64_t any = 0;                 // not near any socket in particular
  std::vector<std::uint64_t> by_socket;  // near one; empty: the node's devices are not told apart
  std::uint64_t total = 0;
  std::uint64_t most = 0;         // of them for this job; 0: no limit but the total
  std::vector<Word> any_devices;  // masks of free devices
  std::vector<std::vector<Word>> socket_devices;
};

/// The least of one wish that a job needs on a node, whichever nodes it gets. The texts are the wish's.
struct GresNeed {
  std::string_view name, type;
  std::uint64_t count = 0;
  auto operator<=>(const GresNeed&) const = default;
};
inline GresNeed least_of(const model::GresRequest& wish) {
  return {wish.name, wish.type, std::max({wish.per_node, wish.per_task, std::uint64_t{1}})};
}
/// So many are free by their numbers alone, without which gres_rooms() finds none. It takes no memory.
bool has_free(const GresNeed& need, const NodeInfo& node, const NodeUse& use);

/// Of the group's device, for a shared kind; 0 if a job has the whole GPU, or it is out of service.
std::uint64_t free_shares(const NodeInfo& node, const model::GresPool& pool, const model::GresGroup& group,
                          const NodeUse& use);

/// How many of a device's free shares the job can use. Those of one task lie on one device.
std::uint64_t usable_shares(const Demand& demand, const model::GresRequest& wish, std::uint64_t free);

/// The two attempts at a job with devices. The first wants all cores near them, and tasks in proportion to them.
enum class Near : std::uint8_t { should, need_not };

/// The CPUs that the job requests for each device; 0: none.
std::uint32_t cpus_each(const Demand& demand, const model::GresRequest& wish);

/// What the node can give of each of the demand's wishes; empty when it cannot give enough of one.
/// `free`: cores that are free; with enforce-binding those that lie near nothing useful are taken out.
std::vector<GresRoom> gres_rooms(const Demand& demand, const NodeInfo& node, const NodeUse& use, Near near, Cores free);

/// Leaves of `free` the cores that the job takes for its devices, and of `cpus`, the job's on this node, what those
/// have. False when the node cannot serve the job. `progress` is null before the first node is chosen.
bool fit_cores(const Demand& demand, const NodeInfo& node, std::vector<GresRoom>& rooms, Near near, Cores free,
               std::uint32_t& cpus, const Progress* progress);

/// A chosen node.
struct GresNode {
  const NodeInfo* node = nullptr;
  const NodeUse* use = nullptr;
  std::vector<GresRoom> rooms;
  CoreSet cores;                        // the job's
  std::uint32_t tasks = 0;              // the job's there
  std::span<const std::uint64_t> offered;  // Offer::gres
  std::vector<model::GresShare> taken;  // out
};
/// Picks the devices on all of a job's nodes. False when counts for the whole job cannot be reached.
bool pick_gres(const Demand& demand, std::vector<GresNode>& nodes);

/// --gres-flags=enforce-binding: adds one of `offered` to `cores` for each group of devices in `gres` that has none
/// nearby. Returns how many it added.
std::uint32_t add_cores_near(const NodeInfo& node, const std::vector<model::GresShare>& gres, ConstCores offered,
                             Cores cores);

/// What an exclusive job gets: everything in service, but of kinds with Flags=explicit only `asked`. It gets the GPUs
/// as shares if it requests a shared kind.
std::vector<model::GresShare> all_gres(const Demand& demand, const NodeInfo& node,
                                       const std::vector<model::GresShare>& asked);

}  // namespace flurm::sched

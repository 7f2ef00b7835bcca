// sched/select/place.hpp — whether and where a job fits, given the use of the nodes at one moment.
#pragma once
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/bitmap.hpp"
#include "sched/select/choose.hpp"
#include "sched/select/cluster.hpp"
#include "sched/select/distribute.hpp"
#include "sched/select/gres.hpp"
#include "sched/select/offer.hpp"
#include "sched/select/one_node.hpp"
#include "sched/select/shape.hpp"
#include "sched/types/demand.hpp"

namespace flurm::sched {

enum class Outcome : std::uint8_t {
  placed,
  busy,           // it fits once others have gone
  not_available,  // it fits once nodes that are down or set aside come back
  node_limit,     // the partition's limits on the number of nodes forbid it
  never,
  maintenance,  // it fits once what is reserved for others is free again
  reserved,     // its reservation does not let it, or not yet
};

/// What reservations withhold from a job on nodes that it may use.
struct Barred {
  std::vector<Word> cores;  // as Cluster::cores() of each node
  std::map<NodeIndex, std::vector<model::GresShare>> devices;
};

class Placer {
 public:
  explicit Placer(const Cluster& cluster);

  /// Offers of nodes that do not change in `usage` are kept from one job to the next of the same shape. It changes by
  /// Usage::add() alone, and shapes stay where they are, until the next call.
  void watch(const Usage& usage);
  /// A second one, for jobs of one node that have many to choose from. What changes in it is in Usage::added().
  /// Null: none any more.
  void watch_also(const Usage* usage);

  /// On success `holding` is what a job of `user` gets, its shares in node order. `within`: the nodes that the job's
  /// reservation has; what does not fit there never fits.
  Outcome place(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& available, Holding& holding,
                const Bitmap* within = nullptr);

  /// Applies until the next call; null for nothing.
  void bar(const Barred* barred) { barred_ = barred; }

  /// Cores, as Cluster::cores() of each node, that no job may share with their holders. Until the next call; empty for none.
  void protect(std::vector<Word> cores) { protected_ = std::move(cores); }

  /// ShardPlacement=pack, until the next call.
  void pack_shards(bool packs) { packs_shards_ = packs; }

  /// The same on `nodes`, without asking why it fails.
  bool fits(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes, Holding& holding);

  /// It fits on `nodes` if nothing else ran, as far as choosing nodes goes: like Slurm, this lets pass a job whose
  /// cores, once dealt out, would need more memory than the nodes have. GPUs that are out of service count.
  bool possible(const Shape& shape, const Bitmap& nodes) { return nodes_when_idle(shape, nodes) != 0; }
  /// How many of them it would get; 0 if it does not fit.
  std::uint32_t nodes_when_idle(const Shape& shape, const Bitmap& nodes);
  /// The same as possible(), without the GPUs that are out of service.
  bool possible_in_service(const Shape& shape, const Bitmap& nodes);
  /// What the job would be allocated if `nodes` were idle.
  std::optional<Holding> place_when_idle(const Shape& shape, const Bitmap& nodes);

 private:
  /// One attempt: a demand, nodes to take from, nodes that must be among them.
  struct Aim {
    bool nodes_only = false;       // which cores and how much memory does not matter
    bool counts_all_gpus = false;  // also those that are out of service
  };
  struct Attempt {
    const Demand& demand;
    const Bitmap& nodes;
    const Bitmap* required;
    const Usage& usage;
    std::size_t partition;
    std::uint32_t user;
    Aim aim;
    bool passing;  // the demand is made up for this attempt
  };
  /// Whose cores are out of bounds: everybody's, those of partitions of the same tier, or one row's.
  struct Taken {
    enum class By : std::uint8_t { all, same_tier, row, nobody } by = By::all;
    std::size_t row = 0;
    auto operator<=>(const Taken&) const = default;
  };

  bool place_in(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes, Aim aim,
                Holding& holding);
  bool place_booting(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes, Aim aim,
                     Holding& holding);
  bool place_counted(const Shape& shape, std::uint32_t user, const Usage& usage, const Bitmap& nodes, Aim aim,
                     Holding& holding);
  bool attempt(const Attempt& attempt, Holding& holding);
  bool attempt_node_counts(const Attempt& attempt, Holding& holding);
  bool attempt_packed(const Attempt& attempt, Holding& holding);
  bool attempt_by_weight(const Attempt& attempt, Holding& holding);
  bool attempt_on(const Attempt& attempt, Holding& holding);
  /// Cores near devices are tried first, where they matter. `fit`: without_unfit(), once it was needed.
  bool attempt_beside(const Attempt& attempt, std::optional<Bitmap>& fit, Taken taken, Holding& holding);
  /// What attempt_near() would say of all nodes, if that is quickly known.
  std::optional<bool> attempt_shortly(const Attempt& attempt, Taken taken, Near near, Holding& holding);
  /// Gathers offers only where the topology looks.
  bool attempt_in_places(const Attempt& attempt, Bitmap offering, Taken taken, Near near, Holding& holding);
  /// `nodes` come in as those that offer something, and go out as the ones chosen. The demand completes `choice`.
  bool choose(const Attempt& attempt, Bitmap& nodes, Choice choice);
  /// Each node that the job names has something for it.
  bool required_offer(const Attempt& attempt, Taken taken, Near near);
  bool attempt_near(const Attempt& attempt, const Bitmap& nodes, Taken taken, Near near, Holding& holding);
  bool is_unfit(const Attempt& attempt, NodeIndex node) const;
  bool lacks_cores(const Attempt& attempt, NodeIndex node) const;
  Bitmap without_unfit(const Attempt& attempt) const;
  void leave_closed_units(const Attempt& attempt, Bitmap& nodes) const;
  void own_cores(const Demand& demand, NodeIndex node, Cores own) const;
  /// Takes out of `free`, the job's own cores, those that are out of bounds.
  void free_cores(const Attempt& attempt, NodeIndex node, Taken taken, Cores free) const;
  /// The cores that the job may be allocated on the node if it gets so many GPUs there. Every core of a placement comes
  /// from these, so a new restriction belongs here. It returns false if the job needs a whole node and cannot have it.
  bool usable_cores(const Attempt& attempt, NodeIndex node, Taken taken, std::uint64_t gpus, Cores usable) const;
  /// gres_rooms() as if the devices that are barred, out of service or avoided were in use.
  std::vector<GresRoom> open_gres(const Attempt& attempt, NodeIndex node, Near near, Cores free) const;
  Room room_on(const Attempt& attempt, NodeIndex node, ConstCores free) const;
  Offer offer_from(const Attempt& attempt, NodeIndex node, Near near, Cores free, const Progress* progress);
  bool has_listed_tasks(const Attempt& attempt) const;
  bool give(const Attempt& attempt, const Bitmap& chosen, Taken taken, Near near, Holding& holding);
  /// The devices of each chosen node; none when they cannot be had.
  std::optional<std::vector<std::vector<model::GresShare>>> devices_of(const Attempt& attempt,
                                                                       const std::vector<Chosen>& chosen, Taken taken,
                                                                       Near near) const;

  /// What each node offers for a shape, as of a version of its use.
  struct Kept {
    const Demand* demand = nullptr;
    std::vector<std::uint32_t> versions;
    std::vector<Offer> offers;
    std::vector<Word> free;
  };
  struct KeptForOne {
    OneNodeOffers offers;
    std::size_t added_seen = 0;  // of Usage::added()
  };
  OneNodeOffers& one_node_offers(const Attempt& attempt, Taken taken, Near near);
  /// `usable_only`: an offer that the job's tasks cannot use counts as none.
  void learn_offers(const Attempt& attempt, Taken taken, Near near, bool usable_only, OneNodeOffers& offers);
  Offer offer_on(const Attempt& attempt, NodeIndex node, Taken taken, Near near, Cores free,
                 const Progress* progress = nullptr);
  /// Null: such offers are not kept.
  Kept* kept_for(const Attempt& attempt, Taken taken, Near near);
  /// Puts those of `nodes` into offers_ and free_, and leaves in `nodes` those that offer something.
  void gather_offers(const Attempt& attempt, Bitmap& nodes, Taken taken, Near near);

  const Cluster& cluster_;
  const Usage *watched_ = nullptr, *also_watched_ = nullptr;
  const Barred* barred_ = nullptr;
  std::vector<Word> protected_;
  bool packs_shards_ = false;
  std::array<Kept, 2> kept_;  // by Near
  /// By user too, where that matters.
  using AllKeptForOne = std::map<std::tuple<const Demand*, std::uint32_t, Taken, Near>, KeptForOne>;
  AllKeptForOne kept_for_one_, also_kept_for_one_;
  Usage empty_;
  std::vector<Offer> offers_;
  std::vector<Word> free_;
};

}  // namespace flurm::sched

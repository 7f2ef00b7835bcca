// sched/backfill/backfill.hpp — the earliest time for each job that is held back, without delay to those before it.
//
// Conservative: every job considered gets its cores for its whole time limit in the profile, and later ones are only
// placed into what is left. Source of the idea: Mu'alem & Feitelson 2001.
//
// A slot comes from the first of these that applies: counts of equal nodes (node_counts.hpp), the last cycle
// (kept_plan.hpp), or a search through the nodes' timelines.
#pragma once
#include <map>
#include <optional>

#include "sched/backfill/kept_plan.hpp"
#include "sched/backfill/node_counts.hpp"
#include "sched/select/place.hpp"
#include "sched/timeline/profile.hpp"
#include "sched/timeline/reservations.hpp"
#include "sched/timeline/window.hpp"

namespace flurm::sched {

/// No job is planned beyond that, in seconds. Those without a limit take a year.
inline constexpr std::int64_t kFarAhead = 5 * 365 * std::int64_t{24} * 3600;

/// The nodes of a part of the cluster that a search has found to have room first.
struct ReadyNodes {
  std::vector<std::pair<TimeS, std::uint32_t>> heap;  ///< when, and CPUs; the latest in front
  std::uint64_t cpus = 0;
};

class Backfill {
 public:
  /// `usage` is what is held at `now`, with the jobs that the pass has started; hold() must be called for those.
  /// `profile` is that of the inventory's timelines, or else `kept` is new.
  Backfill(const Inventory& inventory, Placer& placer, Profile& profile, Reservations& reservations, const Usage& usage,
           KeptPlan& kept, TimeS now);
  ~Backfill();
  Backfill(const Backfill&) = delete;
  Backfill& operator=(const Backfill&) = delete;

  struct Slot {
    TimeS start;
    Holding holding{};
    std::shared_ptr<const Holding> sample{};  ///< in place of `holding` where only the number of nodes is settled
    KeptPlan::EntryPtr found{};               ///< in place of `holding` for one that the next cycle may take over
    const Holding& resources() const { return sample ? *sample : found ? found->holding : holding; }
  };
  struct Search {
    std::int64_t duration_s = 0;
    bool now_only = false;
    TimeS earliest{};
    /// With `now_only`: nothing depends on having asked. It may find a slot that the job would not get in its turn.
    bool is_out_of_turn = false;
  };
  /// The earliest slot, also years ahead. One that begins now has its `holding`, unless it was sought out of turn.
  std::optional<Slot> find(const Claim& claim, const Search& search);
  /// The job has that slot: from now, or later. Of a job on several nodes, these are kept whole: which of them it gets,
  /// and how its tasks lie on them, may turn out otherwise when their free cores are others by then. A slot that is
  /// only guessed is not kept: others would wait for jobs that may run for ever. `keeps_guess` overrides that. Returns
  /// whether the slot is kept.
  bool take(const Slot& slot, std::int64_t duration_s, bool keeps_guess = false);
  void hold(const Holding& holding, TimeS until);
  /// Nodes on which no job has a later slot that would be in the way of one that began now.
  Bitmap unplanned(std::int64_t duration_s);
  /// The first change on a usable node after now.
  TimeS next_change();

  /// How many slots with a `sample` were kept. Each is numbered by how many there were before it.
  std::size_t booked() const { return booked_.size(); }
  /// The nodes of one of those. No slot may be sought or taken after this.
  const std::vector<NodeIndex>& booked_nodes(std::size_t number);
  std::uint32_t taken_over() const { return taken_over_; }

 private:
  /// How far the search for one shape has come: earlier times are known to be full.
  struct SearchKey {
    const Shape* shape;
    std::int64_t duration_s;
    ReservationIndex own;
    std::uint32_t warning;  // what makes a reservation tolerate the job
    auto operator<=>(const SearchKey&) const = default;
  };

  // backfill_counts.cpp; the first two are about allowed_.
  std::shared_ptr<const Holding> sample_for(const Claim& claim);
  /// Null where slots on named nodes are in the way. `may_name`: other groups' slots may become such.
  NodeCounts* counts_for(bool may_name);
  NodeCounts* counts_with(NodeIndex node);
  std::optional<Slot> find_by_counts(const Claim& claim, const NodeCounts& counts, std::shared_ptr<const Holding> sample,
                                     const Search& search);
  /// The groups that have some of these nodes end, and their slots go into the profile.
  void name_nodes(const Bitmap& nodes);

  std::optional<Slot> find_by_names(const Claim& claim, const Search& search);
  KeptPlan::EntryPtr still_holds(const Claim& claim, std::int64_t duration_s);
  std::optional<Slot> search_timelines(const Claim& claim, const SearchKey& key, const Search& search, TimeS from);
  /// Whether what fits on a node depends on that node alone, and not on whose the job is.
  bool is_local(const Demand& demand) const;
  void reserve(KeptPlan::Entry entry) { reserve(std::make_shared<const KeptPlan::Entry>(std::move(entry))); }
  void reserve(KeptPlan::EntryPtr entry);
  TimeS ready_at(const Claim& claim, NodeIndex node, const NodeNeed& need, TimeS from, std::int64_t duration_s) const;
  /// Before that time one of the nodes that the job names has no room.
  TimeS required_ready_at(const Claim& claim, TimeS from, std::int64_t duration_s) const;
  /// In the window.
  bool has_room(const Claim& claim, NodeIndex node, TimeS from, std::int64_t duration_s);
  /// At the time of the last search, which had the same key: only nodes that have changed since may be others.
  bool place_as_before(const Claim& claim, std::int64_t duration_s, Slot& slot);
  /// Places the job on nodes of fit_, which the window shows. A later slot gets those that become free last, which
  /// leaves idle nodes to other jobs.
  bool place_in_window(const Shape& shape, std::uint32_t user, TimeS start, Holding& holding);
  void move_to_last_freed(const Shape& shape, std::uint32_t user, TimeS start, Holding& holding);
  bool place_at(const Shape& shape, std::uint32_t user, TimeS start, std::int64_t duration_s, Holding& holding);

  const Cluster& cluster_;
  const Bitmap& usable_;
  Placer& placer_;
  Profile& profile_;
  Reservations& reservations_;
  const Usage& usage_;
  TimeS now_;
  const std::vector<TimeS>& known_until_;
  KeptPlan& kept_;
  std::optional<Window> window_;  // once timelines are searched
  struct Booked {
    std::shared_ptr<const Holding> sample;
    std::vector<NodeIndex> nodes{};
  };
  std::vector<NodeCounts> counts_;  // no two share a node
  std::vector<Booked> booked_;
  Bitmap named_;  // nodes with a reservation in the profile
  std::uint32_t taken_over_ = 0;
  std::map<SearchKey, TimeS> searched_;
  /// Slots that were not taken, such as guessed ones, are found again by the next job of their kind.
  std::map<std::pair<SearchKey, std::uint32_t>, Slot> found_;  // by user, too
  std::size_t found_in_ = 0;                                   // this Profile::version()
  int exact_tries_left_ = 4000;
  // Of one find(), kept so that the next needs no new memory.
  Bitmap allowed_, fit_;
  std::optional<SearchKey> fit_for_;  // fit_ has the nodes with room for this key
  TimeS fit_at_;                      // at this time,
  std::size_t fit_in_ = 0;            // in this Profile::version()
  struct Ready {
    std::uint64_t search = 0;
    TimeS at;  // ready_at(), which stays the same until the search has passed it
  };
  std::vector<Ready> ready_;  // by node
  std::uint64_t searches_ = 0;
  std::vector<NodeNeed> needs_;
  std::vector<ReadyNodes> first_ready_;  // by part of the cluster
};

}  // namespace flurm::sched

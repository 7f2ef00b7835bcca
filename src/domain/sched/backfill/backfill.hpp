// sched/backfill/backfill.hpp — the earliest time for each job that is held back, without delay to those before it.
//
// Conservative: every job considered gets its cores for its whole time limit in the profile, and later ones are only
// placed into what is left. Source of the idea: Mu'alem & Feitelson 2001.
#pragma once
#include <map>
#include <optional>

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
  /// `usage` is what is held at `now`, with the jobs that the pass has started. `known_until`: see Inventory.
  Backfill(const Cluster& cluster, const Bitmap& usable, Placer& placer, Profile& profile, Reservations& reservations,
           const Usage& usage, TimeS now, const std::vector<TimeS>& known_until)
      : cluster_(cluster),
        usable_(usable),
        placer_(placer),
        profile_(profile),
        reservations_(reservations),
        usage_(usage),
        now_(now),
        known_until_(known_until),
        window_(cluster, profile),
        fit_(cluster.size()),
        ready_(cluster.size()) {
    placer_.watch_also(&window_.usage());
  }
  ~Backfill() { placer_.watch_also(nullptr); }
  Backfill(const Backfill&) = delete;
  Backfill& operator=(const Backfill&) = delete;

  struct Slot {
    TimeS start;
    Holding holding;
  };
  /// The earliest slot, also years ahead; `now_only`: one that begins now.
  std::optional<Slot> find(const Claim& claim, std::int64_t duration_s, bool now_only, TimeS earliest = {});
  /// The job has that slot: from now, or later. Of a job on several nodes, these are kept whole: which of them it gets,
  /// and how its tasks lie on them, may turn out otherwise when their free cores are others by then. A slot that is
  /// only guessed is not kept: others would wait for jobs that may run for ever. `keeps_guess` overrides that. Returns
  /// whether the slot is kept.
  bool take(const Slot& slot, std::int64_t duration_s, bool keeps_guess = false);
  /// Nodes on which no job has a later slot that would be in the way of one that began now.
  Bitmap unplanned(std::int64_t duration_s) const;

 private:
  /// How far the search for one shape has come: earlier times are known to be full.
  struct SearchKey {
    const Shape* shape;
    std::int64_t duration_s;
    ReservationIndex own;
    std::uint32_t warning;  // what makes a reservation tolerate the job
    auto operator<=>(const SearchKey&) const = default;
  };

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
  Window window_;
  std::map<SearchKey, TimeS> searched_;
  /// Slots that were not taken, such as guessed ones, are found again by the next job of their kind.
  std::map<std::pair<SearchKey, std::uint32_t>, Slot> found_;  // by user, too
  std::size_t found_in_ = 0;                                   // this Profile::version()
  int exact_tries_left_ = 4000;
  // Of one find(), kept so that the next needs no new memory.
  Bitmap allowed_, fit_;
  std::optional<SearchKey> fit_for_;  // fit_ has the nodes with room for this key at its time in searched_,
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

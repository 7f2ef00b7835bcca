// sched/queue/queue.hpp — pending jobs in the order in which they are considered, brought from one view to the next by what
// differs.
#pragma once
#include <array>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/persistent_map.hpp"
#include "model/priority.hpp"
#include "sched/select/cluster.hpp"
#include "sched/select/place.hpp"
#include "sched/select/shape_key.hpp"
#include "sched/timeline/reservations.hpp"
#include "sched/types/job_index.hpp"

namespace flurm::sched {

/// The shapes of the requests seen, each prepared once.
class Shapes {
 public:
  /// Null when the request cannot be read. Shapes stay where they are until clear().
  const Shape* find(const model::JobRequest& request, std::size_t partition, const Cluster& cluster,
                    const model::Settings& settings);
  std::size_t size() const { return known_.size(); }
  void clear();
  /// To be called when requests found before may be gone.
  void forget_last() { last_request_ = nullptr; }

 private:
  struct Known {
    ShapeKey key;
    std::unique_ptr<const Shape> shape;  // null: the request cannot be read
  };
  struct Place {
    std::uint32_t hash = 0;
    std::uint32_t known = kNoVal32;  // in known_; kNoVal32: a free place
  };
  /// Where that key stands, or would.
  Place& place_of(std::uint32_t hash, const ShapeKey& key);
  void grow();

  /// A small hash table without links to follow: the jobs of a long queue push it out of the processor's cache all the
  /// time.
  std::vector<Place> places_;  // a power of two, at most a quarter full
  std::vector<Known> known_;
  ShapeKey key_;                                     // of one find(), kept for its memory
  const model::JobRequest* last_request_ = nullptr;  // jobs in a row often share their request
  std::size_t last_partition_ = 0;
  const Shape* last_shape_ = nullptr;
};

/// A pending job that is neither held nor waits for other jobs.
struct QueuedJob {
  const model::Job* job = nullptr;  // of Queue::pending(); null: free place
  std::unique_ptr<const std::vector<model::Job>> in_each_qos;  // null: it requests one
  /// The job as an entry with that QueueEntry::qos_choice has it.
  const model::Job& as(std::uint8_t qos_choice) const { return in_each_qos ? (*in_each_qos)[qos_choice] : *job; }
  std::uint8_t qos_count() const { return in_each_qos ? static_cast<std::uint8_t>(in_each_qos->size()) : 1; }
  // of the job, so that a pass over a long queue need not fetch it from memory
  JobId id;
  bool throttled = false;  // an array with "%N"
  bool is_plain = true;    // its shape, owner and time limit alone decide whether it can start
  std::uint32_t user = 0, assoc = 0, time_limit = 0, tasks = 1;
  TimeS begin, eligible;
  std::uint32_t claim_kind = 0;  // the same for jobs that AssocLimits::before() cannot tell apart
  model::JobReason limited = model::JobReason::none;  // keeps it out of every partition
  SharedText limited_text;                            // and more about it
  std::uint32_t limited_at = kNoVal32;                // in Queue::untold(), if it is there

  // what the job says already
  model::JobReason told_reason = model::JobReason::none;
  bool told_text = false;   // a description
  bool told_place = false;  // an expected start or nodes
};

/// A queued job in one of its partitions and QOS, and in one of its reservations or none.
struct QueueEntry {
  ReservationIndex reservation = kNoReservation;
  std::uint32_t tier = 0, priority = 0;
  std::uint32_t submitted = 0;  // the job's submit time, which a requeue renews
  JobId family;                 // its array, or the job itself: the ids of tasks do not follow their indices
  std::uint32_t task = 0;       // the lowest index that it stands for
  JobId id;
  std::uint32_t partition = 0;
  std::uint32_t job = 0;         // in Queue::jobs()
  std::uint32_t qos = 0;
  bool behind_already = false;   // told of nothing but jobs ahead of it: being so still is no news
  bool component = false;        // of a heterogeneous job, considered in the turn of its first one
  std::uint8_t qos_choice = 0;   // the position of `qos` in the job's list
  std::uint8_t listed_at = 0;    // that of `partition`; all beyond the 255th share one
  const Shape* shape = nullptr;  // null: unreadable request
};

/// The order of Queue::entries().
bool comes_before(const QueueEntry& a, const QueueEntry& b);

using Reservable = std::vector<std::shared_ptr<const model::Reservation>>;

class Queue {
 public:
  /// From pending() to these. All derived from a cluster is for that cluster: after a change of it, clear() first.
  /// The same holds for a change of the reservations.
  /// The same for one of `books`, which may be null.
  /// And for one of `scale`, the rule of priority/multifactor, if that is in force.
  void update(const PersistentMap<model::Job>& pending, const Cluster& cluster, const model::Settings& settings,
              const Reservable& reservations, const model::PriorityScale* scale = nullptr,
              const acct::Books* books = nullptr);
  void clear();
  /// Far more shapes or kinds of claims are remembered than there are jobs: worth a clear().
  bool remembers_too_much() const {
    return shapes_.size() > 2 * entries_.size() + 1000 || claim_kinds_.size() > 2 * entries_.size() + 10'000;
  }
  /// Some entry is of a heterogeneous job.
  bool has_components() const { return components_ != 0; }

  /// Of the last update(), also those that are not queued.
  const PersistentMap<model::Job>& pending() const { return pending_; }
  const std::vector<QueuedJob>& jobs() const { return jobs_; }
  /// Those in reservations first; by tier, priority, and submit order; a job of several partitions in each that it may
  /// use, and in each reservation that it names, or that draws it.
  const std::vector<QueueEntry>& entries() const { return entries_; }
  /// Of so many entries in a row a pass asks at once whether there is anything to do.
  static constexpr std::size_t kStretch = 256;
  /// Where all entries of that stretch are behind_already: their partitions, a bit for each. Else 0, as for partitions
  /// past the 64th.
  std::uint64_t only_behind(std::size_t stretch) const;
  /// Those that no partition takes and that do not say so yet, in jobs(); in no order. A pass costs nothing for the others.
  const std::vector<std::uint32_t>& untold() const { return untold_; }

 private:
  std::uint32_t claim_kind_of(const model::Job& job);
  /// In jobs_, with an empty record.
  std::uint32_t free_place();
  void add_limited(std::uint32_t place);
  void remove_limited(const QueuedJob& queued);
  void changed_from(std::size_t entry);
  void remove(std::vector<QueueEntry>& gone);
  void insert(std::vector<QueueEntry>& added);
  std::uint32_t add(const model::Job& job, const Cluster& cluster, const model::Settings& settings,
                    const Reservable& reservations, const model::PriorityScale* scale, const acct::Books* books,
                    std::vector<QueueEntry>& entries);
  /// The entries of one of its QOS. Returns what keeps it out of a partition or reservation, if anything does.
  model::JobReason add_entries(std::uint32_t place, std::uint8_t qos_choice, const Cluster& cluster,
                               const model::Settings& settings, const Reservable& reservations,
                               const model::PriorityScale* scale, const acct::Books* books,
                               std::vector<QueueEntry>& entries);

  PersistentMap<model::Job> pending_;
  std::vector<QueuedJob> jobs_;
  std::vector<std::uint32_t> free_;
  JobIndex by_id_;  // in jobs_
  std::vector<QueueEntry> entries_;
  mutable std::vector<std::uint64_t> only_behind_;  // of the first stretches, as far as passes have asked
  std::vector<std::uint32_t> untold_;
  std::vector<ReservationIndex> where_;  // of one job, kept for its memory
  Shapes shapes_;
  std::map<std::array<std::uint32_t, 5>, std::uint32_t> claim_kinds_;
  std::size_t components_ = 0;  // in jobs_
};

}  // namespace flurm::sched

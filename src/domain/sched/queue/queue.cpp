// sched/queue/queue.cpp — the order of pending jobs.
#include "sched/queue/queue.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <tuple>
#include <utility>

#include "acct/account_lists.hpp"
#include "acct/claim.hpp"
#include "acct/qos_list.hpp"
#include "base/crash_context.hpp"
#include "model/waiting_users.hpp"
#include "sched/select/limits.hpp"
#include "sched/types/fetch_ahead.hpp"

namespace flurm::sched {
namespace {

using model::JobReason;

/// `f` gets each name with its QueueEntry::listed_at.
template <class F>
void for_each_name(std::string_view list, F f) {
  for (std::size_t position = 0; !list.empty(); ++position) {
    const std::size_t comma = std::min(list.find(','), list.size());
    f(list.substr(0, comma), static_cast<std::uint8_t>(std::min<std::size_t>(position, 0xff)));
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
}

bool waits_for_nobody(const model::Job& job) {
  return job.state.pending() && job.priority != 0 && job.dependencies.empty() && job.staged_in() && !job.awaits_lock();
}

JobId family_of(const model::Job& job) { return job.array ? job.array->array_job : job.id; }

std::uint32_t first_task_of(const model::Job& job) {
  if (!job.array) return 0;
  return job.array->pending.empty() ? job.array->task : job.array->pending.first();
}

/// A job that is expedited comes before all others, and one that keeps nodes before those of its tier.
std::uint32_t priority_in(const model::PriorityScale* scale, const model::Job& job, const model::Partition& partition) {
  const bool is_first = job.state.has(model::job_flag::expediting) || model::keeps_nodes(job);
  return is_first ? kInfinite32 : model::priority_of(scale, job, partition);
}
std::uint16_t tier_in(const model::Job& job, const model::Partition& partition) {
  return job.state.has(model::job_flag::expediting) ? kInfinite16 : partition.priority_tier;
}

/// Where the job looks for nodes: in the reservations that it names; or in none, and those that draw jobs. Empty when
/// one that it names is not there, or not for it. It may stand in `out`, which keeps its memory from one job to the
/// next.
std::span<const ReservationIndex> reservations_of(const model::Job& job, const Reservable& reservations,
                                                  const acct::Books* books, const model::Settings& settings,
                                                  std::vector<ReservationIndex>& out) {
  static constexpr std::array kInNone{kNoReservation};
  const model::JobRequest& request = *job.request;
  if (reservations.empty() && request.reservation.empty()) return kInNone;
  out.clear();
  const auto admits = [&](const auto& each) {
    return acct::admits_owner(*each, request, books, settings) && each->admits_qos(request.qos);
  };
  for (std::string_view name : model::reservation_names(request.reservation)) {
    const auto found =
        std::ranges::find(reservations, name, [](const auto& each) { return std::string_view(each->name); });
    if (found == reservations.end() || !((*found)->is_open_to(request) || admits(*found))) return {};
    out.push_back(static_cast<ReservationIndex>(found - reservations.begin()));
  }
  if (!out.empty()) return out;
  out.push_back(kNoReservation);
  for (ReservationIndex i = 0; i < reservations.size(); ++i)
    if (reservations[i]->has(model::resv_flag::magnetic) && admits(reservations[i])) out.push_back(i);
  return out;
}

}  // namespace

bool comes_before(const QueueEntry& a, const QueueEntry& b) {
  const bool a_apart = a.reservation == kNoReservation, b_apart = b.reservation == kNoReservation;
  return std::tuple(a_apart, b.tier, b.priority, a.submitted, a.family.v, a.task, a.id.v, a.listed_at, a.partition,
                    a.reservation, a.qos_choice) < std::tuple(b_apart, a.tier, a.priority, b.submitted, b.family.v,
                                                              b.task, b.id.v, b.listed_at, b.partition, b.reservation,
                                                              b.qos_choice);
}

const Shape* Shapes::find(const model::JobRequest& request, std::size_t partition, const Cluster& cluster,
                          const model::Settings& settings) {
  if (&request == last_request_ && partition == last_partition_) return last_shape_;
  key_.assign(request, partition);
  if (4 * known_.size() >= places_.size()) grow();
  const auto hash = static_cast<std::uint32_t>(key_.hash());
  Place& place = place_of(hash, key_);
  if (place.known == kNoVal32) {
    place = {hash, static_cast<std::uint32_t>(known_.size())};
    Result<Shape> shape = make_shape(request, partition, cluster, settings, true);
    known_.push_back({key_, shape ? std::make_unique<const Shape>(std::move(*shape)) : nullptr});
  }
  last_request_ = &request;
  last_partition_ = partition;
  return last_shape_ = known_[place.known].shape.get();
}

Shapes::Place& Shapes::place_of(std::uint32_t hash, const ShapeKey& key) {
  for (std::size_t at = hash;; ++at) {
    Place& place = places_[at & (places_.size() - 1)];
    if (place.known == kNoVal32 || (place.hash == hash && known_[place.known].key == key)) return place;
  }
}

void Shapes::grow() {
  constexpr std::size_t kLeast = 16;
  for (const Place& each : std::exchange(places_, std::vector<Place>(std::max(kLeast, 2 * places_.size()))))
    if (each.known != kNoVal32) place_of(each.hash, known_[each.known].key) = each;
}

void Shapes::clear() {
  places_.clear();
  known_.clear();
  forget_last();
}

void Queue::clear() {
  pending_ = {};
  jobs_.clear();
  free_.clear();
  by_id_.clear();
  entries_.clear();
  only_behind_.clear();
  untold_.clear();
  shapes_.clear();
  claim_kinds_.clear();
  components_ = 0;
}

std::uint32_t Queue::claim_kind_of(const model::Job& job) {
  const std::array<std::uint32_t, 5> key{job.assoc, job.qos, job.request->user_id, job.time_limit,
                                         job.limits_overridden * 2U + job.qos_by_operator};
  return claim_kinds_.try_emplace(key, static_cast<std::uint32_t>(claim_kinds_.size())).first->second;
}

void Queue::add_limited(std::uint32_t place) {
  QueuedJob& queued = jobs_[place];
  const model::Job& job = *queued.job;
  if (job.reason == queued.limited && job.state_desc == queued.limited_text && !job.start_time && job.sched_nodes.empty())
    return;
  queued.limited_at = static_cast<std::uint32_t>(untold_.size());
  untold_.push_back(place);
}

void Queue::remove_limited(const QueuedJob& queued) {
  if (queued.limited_at == kNoVal32) return;
  const std::uint32_t last = untold_.back();
  untold_[queued.limited_at] = last;
  jobs_[last].limited_at = queued.limited_at;
  untold_.pop_back();
}

std::uint32_t Queue::free_place() {
  if (free_.empty()) {
    jobs_.emplace_back();
    return static_cast<std::uint32_t>(jobs_.size() - 1);
  }
  const std::uint32_t place = free_.back();
  free_.pop_back();
  return place;
}

std::uint32_t Queue::add(const model::Job& job, const Cluster& cluster, const model::Settings& settings,
                         const Reservable& reservations, const model::PriorityScale* scale, const acct::Books* books,
                         std::vector<QueueEntry>& entries) {
  const crash::JobScope scope(job.id.v);
  const std::uint32_t place = free_place();
  QueuedJob& queued = jobs_[place];
  queued.job = &job;
  queued.id = job.id;
  queued.throttled = job.array && job.array->max_running != 0;
  queued.begin = job.request->begin_time;
  queued.eligible = std::max(job.eligible_time, job.submit_time);
  queued.is_plain = !queued.throttled && !job.het && job.request->time_min == 0;
  queued.user = job.request->user_id;
  queued.assoc = job.assoc;
  queued.time_limit = job.time_limit;
  queued.tasks = job.pending_count();
  queued.claim_kind = books ? claim_kind_of(job) : 0;
  queued.told_reason = job.reason;
  queued.told_text = !job.state_desc.empty();
  queued.told_place = job.start_time || !job.sched_nodes.empty();
  if (job.het) ++components_;
  if (books && !job.request->qos_list.empty())
    if (auto choices = acct::in_each_qos(*books, job); !choices.empty())
      queued.in_each_qos = std::make_unique<const std::vector<model::Job>>(std::move(choices));
  const std::size_t had = entries.size();
  JobReason limited = JobReason::none;
  for (std::uint8_t choice = 0; choice < queued.qos_count(); ++choice)
    limited = add_entries(place, choice, cluster, settings, reservations, scale, books, entries);
  if (entries.size() == had) queued.limited = limited;
  if (queued.limited != JobReason::none) add_limited(place);
  return place;
}

JobReason Queue::add_entries(std::uint32_t place, std::uint8_t qos_choice, const Cluster& cluster,
                             const model::Settings& settings, const Reservable& reservations,
                             const model::PriorityScale* scale, const acct::Books* books,
                             std::vector<QueueEntry>& entries) {
  QueuedJob& queued = jobs_[place];
  const model::Job& job = queued.as(qos_choice);
  const auto where = reservations_of(job, reservations, books, settings, where_);
  const bool has_lost_qos =
      settings.accounting && books && job.qos != 0 && books->qos.size() != 0 && !books->qos.find(job.qos);
  if (where.empty() || has_lost_qos) return has_lost_qos ? JobReason::invalid_qos : JobReason::reservation;
  const bool behind_already = job.reason == JobReason::priority && !queued.told_text && !queued.told_place && !queued.throttled;
  JobReason limited = JobReason::part_config;  // if none of its partitions exists any more
  for_each_name(job.partition, [&](std::string_view name, std::uint8_t listed_at) {
    const std::size_t index = cluster.partition_index(name);
    if (index == cluster.partitions().size()) return;
    const PartitionInfo& partition = cluster.partitions()[index];
    const JobReason reason = partition_reason(job, partition, cluster, settings, books);
    if (reason != JobReason::none) {
      limited = reason;
      if (reason == JobReason::system_failure)
        queued.limited_text = model::wait_of(partition.waiting_users, job.request->user_id)->reason;
      else if (reason == JobReason::account && partition.bars(job.request->user_id))
        queued.limited_text = fmt::format("The user is in no group that may use this partition ({} allows {})",
                                          partition.config->name, partition.config->allow_groups);
      else if (books && (reason == JobReason::account || reason == JobReason::qos))
        queued.limited_text = acct::why_not_admitted(
            *books, *partition.config, acct::assoc_for_partition(*books, *partition.config, job.assoc, *job.request),
            job.qos);
      return;
    }
    const Shape* shape = shapes_.find(*queued.job->request, index, cluster, settings);
    for (ReservationIndex reservation : where)
      entries.push_back({.reservation = reservation,
                         .tier = tier_in(job, *partition.config),
                         .priority = priority_in(scale, job, *partition.config),
                         .submitted = static_cast<std::uint32_t>(job.submit_time.v),
                         .family = family_of(job),
                         .task = first_task_of(job),
                         .id = job.id,
                         .partition = static_cast<std::uint32_t>(index),
                         .job = place,
                         .qos = job.qos,
                         .behind_already = behind_already && reservation == kNoReservation && !job.het,
                         .component = job.het.has_value(),
                         .qos_choice = qos_choice,
                         .listed_at = listed_at,
                         .shape = shape});
  });
  return limited;
}

void Queue::update(const PersistentMap<model::Job>& pending, const Cluster& cluster, const model::Settings& settings,
                   const Reservable& reservations, const model::PriorityScale* scale, const acct::Books* books) {
  shapes_.forget_last();
  std::vector<QueueEntry> gone, added;
  std::vector<const model::Job*> coming;
  if (pending_.empty()) coming.reserve(pending.size());
  PersistentMap<model::Job>::diff(pending_, pending, [&](std::uint64_t id, const auto& before, const auto& after) {
    if (const auto place = before ? by_id_.take(JobId{static_cast<std::uint32_t>(id)}) : std::nullopt) {
      QueuedJob& queued = jobs_[*place];
      remove_limited(queued);
      if (queued.job->het) --components_;
      for_each_name(queued.job->partition, [&](std::string_view name, std::uint8_t listed_at) {
        const std::size_t index = cluster.partition_index(name);
        if (index == cluster.partitions().size() || queued.limited != JobReason::none) return;
        const model::Partition& partition = *cluster.partitions()[index].config;
        for (std::uint8_t choice = 0; choice < queued.qos_count(); ++choice) {
          const model::Job& job = queued.as(choice);
          for (ReservationIndex reservation : reservations_of(job, reservations, books, settings, where_))
            gone.push_back({.reservation = reservation,
                            .tier = tier_in(job, partition),
                            .priority = priority_in(scale, job, partition),
                            .submitted = static_cast<std::uint32_t>(job.submit_time.v),
                            .family = family_of(job),
                            .task = first_task_of(job),
                            .id = job.id,
                            .partition = static_cast<std::uint32_t>(index),
                            .qos_choice = choice,
                            .listed_at = listed_at});
        }
      });
      queued = {};
      free_.push_back(*place);
    }
    if (after) coming.push_back(after.get());
  });
  remove(gone);
  if (jobs_.empty()) {
    const std::size_t room = coming.size() + coming.size() / 8;  // or the next job to come would have all of them copied
    jobs_.reserve(room);
    added.reserve(room);
  }
  for_each_fetched(coming, [&](const model::Job& job) {
    if (waits_for_nobody(job)) by_id_.set(job.id, add(job, cluster, settings, reservations, scale, books, added));
  });
  insert(added);
  pending_ = pending;
}

std::uint64_t Queue::only_behind(std::size_t stretch) const {
  while (only_behind_.size() <= stretch) {
    const auto rest = std::span(entries_).subspan(only_behind_.size() * kStretch);
    std::uint64_t partitions = 0;
    const bool all = std::ranges::all_of(rest.first(std::min(kStretch, rest.size())), [&](const QueueEntry& entry) {
      partitions |= std::uint64_t{1} << entry.partition % 64;
      return entry.behind_already && entry.partition < 64;
    });
    only_behind_.push_back(all ? partitions : 0);
  }
  return only_behind_[stretch];
}

void Queue::changed_from(std::size_t entry) { only_behind_.resize(std::min(only_behind_.size(), entry / kStretch)); }

/// In one sweep; an entry may be asked for that is not there.
void Queue::remove(std::vector<QueueEntry>& gone) {
  std::ranges::sort(gone, comes_before);
  auto keep = entries_.begin(), from = entries_.begin();
  bool moving = false;
  for (const QueueEntry& entry : gone) {
    const auto at = std::lower_bound(from, entries_.end(), entry, comes_before);
    if (at == entries_.end() || comes_before(entry, *at)) continue;
    if (!moving) changed_from(static_cast<std::size_t>(at - entries_.begin()));
    keep = moving ? std::move(from, at, keep) : at;
    moving = true;
    from = at + 1;
  }
  if (moving) entries_.erase(std::move(from, entries_.end(), keep), entries_.end());
}

/// Merges from the end: most jobs that come belong there.
void Queue::insert(std::vector<QueueEntry>& added) {
  if (!std::ranges::is_sorted(added, comes_before)) std::ranges::sort(added, comes_before);
  if (entries_.empty()) return entries_.swap(added);
  std::size_t old = entries_.size(), fresh = added.size();
  entries_.resize(old + fresh);
  for (std::size_t to = entries_.size(); fresh > 0;) {
    const bool take_old = old > 0 && comes_before(added[fresh - 1], entries_[old - 1]);
    entries_[--to] = take_old ? entries_[--old] : added[--fresh];
  }
  if (!added.empty()) changed_from(old);
}

}  // namespace flurm::sched

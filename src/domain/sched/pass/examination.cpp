// sched/pass/examination.cpp — see examination.hpp.
#include "sched/pass/examination.hpp"

#include <algorithm>
#include <deque>
#include <functional>

#include "acct/account_lists.hpp"
#include "acct/claim.hpp"
#include "acct/shared_limits.hpp"
#include "base/plural.hpp"
#include "base/words.hpp"
#include "model/licenses.hpp"
#include "model/waiting_users.hpp"
#include "sched/explain/budget_obstacle.hpp"
#include "sched/explain/free_resources.hpp"
#include "sched/explain/gpus_out_of_service.hpp"

namespace flurm::sched {
namespace {

using model::JobReason;

/// Removes repetitions among the obstacles from `first` on, which are those of a further QOS of the job.
void drop_repetitions(std::vector<Obstacle>& all, std::size_t first) {
  const std::span earlier(all.data(), first);
  const auto is_known = [&](const Obstacle& each) {
    return std::ranges::any_of(earlier, [&](const Obstacle& other) {
      return std::tie(other.text, other.detail, other.partition) == std::tie(each.text, each.detail, each.partition);
    });
  };
  all.erase(std::remove_if(all.begin() + static_cast<std::ptrdiff_t>(first), all.end(), is_known), all.end());
}

/// An empty budget keeps the job out of one QOS of its list, at least until a renewal.
bool closes_qos(const Obstacle& obstacle) {
  return obstacle.about == Obstacle::About::budget && (obstacle.is_permanent || obstacle.until);
}

void make_avoidable(Obstacle& obstacle) {
  obstacle.text += " The budget covers the job in another QOS of its list.";
  obstacle.is_avoidable = true;
  obstacle.is_permanent = false;
  obstacle.until = {};
}

/// "n[3-4]: Not responding; n6: DIMM errors"
std::string reasons_of(const PassInput& in, const Bitmap& nodes) {
  constexpr std::size_t kReasonsMax = 4;
  std::map<std::string, Bitmap> by_reason;
  nodes.for_each([&](std::size_t i) {
    const std::string reason = in.view.nodes.find(in.cluster.node(static_cast<NodeIndex>(i)).id)->reason;
    const bool has_room = by_reason.size() < kReasonsMax || by_reason.contains(reason);
    by_reason.try_emplace(has_room ? reason : "", in.cluster.size()).first->second.set(i);
  });
  std::string text;
  for (const auto& [reason, some] : by_reason)
    text += (text.empty() ? "" : "; ") + in.cluster.hostlist(some) + (reason.empty() ? "" : ": " + reason);
  return text;
}

/// A sentence to append about those of the nodes that run an epilog, if any does.
std::string nodes_in_epilog(const PassInput& in, Bitmap nodes) {
  Bitmap(nodes).for_each([&](std::size_t i) {
    const NodeInfo& node = in.cluster.node(static_cast<NodeIndex>(i));
    if (!node.has_epilog || in.view.nodes.find(node.id)->completing_jobs.empty()) nodes.clear(i);
  });
  return nodes.none() ? ""
                      : fmt::format(" No job starts on {} until an epilog has finished.", in.cluster.hostlist(nodes));
}

/// Those of the nodes that have the generic resource of a job that requests one kind.
Bitmap with_gres_of(const Cluster& cluster, const Shape& shape, Bitmap nodes) {
  if (shape.demand.gres.size() != 1) return nodes;
  const model::GresRequest& wish = shape.demand.gres.front();
  Bitmap(nodes).for_each([&](std::size_t i) {
    if (std::ranges::none_of(cluster.node(static_cast<NodeIndex>(i)).gres, [&](const model::GresPool& pool) {
          return pool.name == wish.name && (wish.type.empty() || pool.has_type(wish.type));
        }))
      nodes.clear(i);
  });
  return nodes;
}

class Examination {
 public:
  Examination(const PassInput& in, const ExaminedParts& parts, const Plan& plan, std::uint32_t place)
      : in_(in), parts_(parts), plan_(plan), place_(place) {}

  Explanation run() && {
    out_.forecast = parts_.decisions.forecast(job_.id);
    out_.is_guessed = out_.forecast && waits_for_unlimited(*out_.forecast);
    if (status_.awaits_victims) {
      if (waits_out_pause()) return std::move(out_);
      const auto nodes = cluster_.nodes_of(out_.forecast ? out_.forecast->nodes : "");
      const std::string epilog = nodes ? nodes_in_epilog(in_, *nodes) : "";
      Obstacle& leaving =
          status_.awaits_limit
              ? add(JobReason::resources, "The job is waiting for preempted jobs that fill a group limit to end.")
          : epilog.empty() ? add(JobReason::resources, "The job is waiting for preempted jobs to release their nodes.")
                           : add(JobReason::resources, "The job is waiting for other jobs to release their nodes.",
                                 epilog.substr(1));
      for (const Preempted& each : plan_.preempted)
        if (each.preemptor == job_.id && ++leaving.job_count <= Obstacle::kJobsMax) leaving.jobs.push_back(each.job);
      if (status_.awaits_limit && leaving.job_count == 0)
        name_running(leaving,
                     [&](const auto& other) { return other.recovery && other.recovery->preempted_by == job_.id; });
      return std::move(out_);
    }
    if (!parts_.quotas.array_may_grow(job_))
      name_running(
          add(JobReason::array_task_limit,
              fmt::format("The job array is limited to {}.", count_text(job_.array->max_running, "running task"))),
          [&](const model::Job& other) { return other.array && other.array->array_job == job_.array->array_job; });
    if (in_.queue.jobs()[place_].limited == JobReason::reservation)
      add(JobReason::reservation, "The requested reservation does not exist, or the job has no access to it.");
    if (in_.queue.jobs()[place_].limited == JobReason::invalid_qos)
      add(JobReason::invalid_qos, "The job's QOS has been deleted.");
    const std::vector<std::string_view> names = split_names(job_.partition);
    for (const std::string_view name : names) {
      if (names.size() > 1) partition_ = name;
      look_at(cluster_.partition_index(name));
    }
    partition_.clear();
    if (status_.exceeds_backfill_budget)
      add(JobReason::priority,
          "Backfill does not consider the job: the jobs ahead of it reach a bf_max_job_* limit in "
          "SchedulerParameters.");
    add_reason_of_pass();
    out_.is_contested = out_.is_contested || shares_more_than_nodes() || has_ineligible_rival();
    return std::move(out_);
  }

 private:
  using About = Obstacle::About;

  Obstacle& add(JobReason reason, std::string text, std::string detail = {}, About about = About::job) {
    return out_.obstacles.emplace_back(Obstacle{reason, std::move(text), std::move(detail), about, partition_});
  }

  /// Names the running jobs that `holds` selects. Those that matter most come first, in the order of their ends.
  void name_running(Obstacle& obstacle, const std::function<bool(const model::Job&)>& holds,
                    const std::function<bool(const model::Job&)>& matters_most = {}) const {
    std::vector<std::tuple<bool, TimeS, JobId>> all;
    in_.inventory.for_each_held([&](JobId id, const Holding&) {
      if (const model::Job* other = view_.active.find(id.v); other && holds(*other))
        all.emplace_back(matters_most && !matters_most(*other), in_.inventory.held_until(id), id);
    });
    std::ranges::sort(all);
    obstacle.job_count = all.size();
    for (std::size_t i = 0; i < std::min(all.size(), Obstacle::kJobsMax); ++i)
      obstacle.jobs.push_back(std::get<JobId>(all[i]));
  }

  /// `has_gpus`: the job may get some.
  void name_paused_units(const AvoidedUnits& avoidance, bool has_gpus) {
    Bitmap nodes(cluster_.size());
    std::map<NodeIndex, model::GpuNumbers> gpus;
    for (const NodeGpu unit : avoidance.paused)
      if (unit.gpu == model::kWholeNode) nodes.set(unit.node);
    for (const NodeGpu unit : avoidance.paused)
      if (has_gpus && !nodes.test(unit.node)) gpus[unit.node].push_back(unit.gpu);
    std::string names = cluster_.hostlist(nodes);
    for (const auto& [node, numbers] : gpus)
      names +=
          fmt::format("{}{} of {}", names.empty() ? "" : ", and ", model::gpus_text(numbers), cluster_.node(node).name);
    const bool is_retry = model::retry_paused_until(job_) > in_.now;
    const bool may_be_own = nodes.none() && job_.recovery && job_.recovery->retries != 0;
    add(JobReason::resources,
        fmt::format("The job avoids {} for now, because {} failed there.", names,
                    is_retry     ? "it"
                    : may_be_own ? "it or other jobs of its user"
                                 : "several jobs of its user"),
        is_retry       ? fmt::format("To end this, run 'scontrol update job={} ExcNodeList={}'.", job_.id.v,
                                     job_.request->exc_nodes.str())
        : nodes.none() ? "A job that succeeds there ends this."
                       : fmt::format("A job that succeeds there ends this, such as 'srun --nodelist={} true'.",
                                     cluster_.hostlist(nodes)))
        .until = avoidance.until;
  }

  /// Returns whether the job could not run without them, even with all nodes in service.
  bool name_gpus_out_of_service(const Shape& shape) {
    const Bitmap lacking = nodes_lacking_gpus(cluster_, shape), open = shape.nodes & usable_;
    if (lacking.none() || placer_.possible_in_service(shape, open)) return false;
    const bool is_needed = placer_.possible(shape, shape.nodes) && !placer_.possible_in_service(shape, shape.nodes);
    if (is_needed || placer_.possible(shape, open))
      add(JobReason::node_not_avail, "Required GPUs are drained or in quarantine.",
          gpus_out_of_service_text(cluster_, view_, lacking), About::nodes);
    return is_needed;
  }

  void name_reserved_gpus_out_of_service(const QueueEntry& entry, const Shape& shape) {
    const Bitmap lacking = nodes_lacking_gpus(cluster_, shape) & reservations_.nodes(entry.reservation);
    if (lacking.any())
      add(JobReason::node_not_avail, "GPUs on the nodes of the job's reservation are drained or in quarantine.",
          gpus_out_of_service_text(cluster_, view_, lacking), About::nodes);
  }

  /// The job has its resources, but may be waiting for a pause to end.
  bool waits_out_pause() {
    const AvoidedUnits avoidance = parts_.shapes.avoidance().of(job_);
    const auto nodes = cluster_.nodes_of(out_.forecast ? out_.forecast->nodes : "");
    if (!nodes || std::ranges::none_of(avoidance.paused, [&](NodeGpu unit) { return nodes->test(unit.node); }) ||
        std::ranges::count(plan_.preempted, job_.id, &Preempted::preemptor) != 0)
      return false;
    name_paused_units(avoidance, true);
    return true;
  }

  bool fits_on_paused_nodes(const QueueEntry& entry) {
    const Shape& shape = parts_.shapes.requested(entry);
    if (&shape == &parts_.shapes.of(entry)) return false;
    const ReservationAccess access = parts_.capacity.access_for(entry, shape);
    Holding holding;
    return parts_.capacity.fit_test(entry, shape, access, usable_)(parts_.capacity.usage(), holding);
  }

  bool waits_for_unlimited(const Forecast& forecast) const {
    bool guessed = false;
    if (const auto nodes = cluster_.nodes_of(forecast.nodes))
      nodes->for_each([&](std::size_t i) { guessed = guessed || forecast.start >= in_.inventory.known_until()[i]; });
    return guessed;
  }

  void look_at(std::size_t partition) {
    if (partition == cluster_.partitions().size()) {
      add(JobReason::part_config, "The job's partition no longer exists.");
      return;
    }
    check_partition(cluster_.partitions()[partition]);
    const bool names_reservation = !job_.request->reservation.empty();
    const std::size_t first = out_.obstacles.size();
    bool is_queued = false, has_open_qos = false;
    for (const QueueEntry& entry : in_.queue.entries()) {
      // A magnetic reservation keeps no job waiting.
      if (entry.job != place_ || entry.partition != partition || names_reservation != in_reservation(entry)) continue;
      is_queued = true;
      const std::size_t before = out_.obstacles.size();
      check_entry(entry);
      check_order(entry);
      has_open_qos = has_open_qos || std::ranges::none_of(std::span(out_.obstacles).subspan(before), closes_qos);
      if (entry.qos_choice != 0) drop_repetitions(out_.obstacles, before);
    }
    if (has_open_qos && !job_.request->qos_list.empty())
      for (Obstacle& each : std::span(out_.obstacles).subspan(first))
        if (closes_qos(each)) make_avoidable(each);
    if (is_queued || names_reservation) return;
    auto shape = make_shape(*job_.request, partition, cluster_, view_.settings);
    check_entry({.id = job_.id,
                 .partition = static_cast<std::uint32_t>(partition),
                 .job = place_,
                 .shape = shape ? &shapes_.emplace_back(std::move(*shape)) : nullptr});
  }

  /// Each limit that is found is lifted in a copy of the partition, so that the next one shows.
  void check_partition(PartitionInfo info) {
    const auto config = std::make_shared<model::Partition>(*info.config);
    info.config = config;
    if (config->flags & model::partition_flag::req_resv && job_.request->reservation.empty()) {
      add(JobReason::part_config, "The partition requires a reservation.", "", About::partitions);
      config->flags &= ~model::partition_flag::req_resv;
    }
    if (view_.books && !config->qos.empty() && acct::partition_qos(*view_.books, &*config) == 0) {
      add(JobReason::part_config, "The partition's QOS does not exist, so its limits cannot be enforced.", "",
          About::partitions);
      config->qos.clear();
    }
    if (const model::WaitCause* cause = model::wait_of(info.waiting_users, job_.request->user_id)) {
      add(JobReason::system_failure, fmt::format("{}.", cause->reason), "The job goes on by itself.",
          About::partitions);
      info.waiting_users.clear();
    }
    if (info.bars(job_.request->user_id)) {
      add(JobReason::account, "The user is in none of the partition's groups, or the name service cannot say so.",
          fmt::format("AllowGroups is {}.", config->allow_groups), About::partitions);
      info.barred_users.clear();
    }
    for (JobReason last = JobReason::none;;) {
      const JobReason reason = partition_reason(job_, info, cluster_, view_.settings, view_.books.get());
      if (reason == JobReason::none || reason == std::exchange(last, reason)) return;
      const auto say = [&](const char* text, std::string detail) {
        add(reason, text, std::move(detail), About::partitions);
      };
      switch (reason) {
        case JobReason::part_down:
        case JobReason::part_inactive:
          say("The partition does not start jobs until an administrator sets its state to UP.", "");
          config->state_up = model::partition_state::up;
          break;
        case JobReason::part_time_limit:
          say("The job's time limit exceeds the partition's limit.",
              fmt::format("MaxTime is {}.", count_text(std::exchange(config->max_time, kInfinite32), "minute")));
          break;
        case JobReason::part_node_limit:
          say("The requested node count is outside the partition's limits.",
              fmt::format(
                  "The partition allows {} to {}.", std::max(std::exchange(config->min_nodes, 0), 1U),
                  count_text(std::min<std::size_t>(std::exchange(config->max_nodes, kInfinite32), info.nodes.count()),
                             "node")));
          break;
        case JobReason::memory_limit:
          say("The job requests more memory than the partition allows.",
              fmt::format("MaxMemPerNode is {} MiB.",
                          config->max_mem_per_cpu ? config->max_mem_per_cpu : view_.settings.max_mem_per_cpu));
          config->max_mem_per_cpu = model::kMemoryPerCpu - 1;
          break;
        case JobReason::account:
        case JobReason::qos:
          say(reason == JobReason::qos ? "The partition does not allow the job's QOS."
                                       : "The partition does not allow the job's account.",
              acct::why_not_admitted(*view_.books, *config,
                                     acct::assoc_for_partition(*view_.books, *config, job_.assoc, *job_.request),
                                     job_.qos));
          config->allow_accounts = config->deny_accounts = "";
          break;
        default:
          say("The job requests more CPUs than the partition allows.", "");
          config->total_cpus = config->max_cpus_per_node = kInfinite32;
      }
    }
  }

  void check_entry(const QueueEntry& entry) {
    Holding holding;
    const bool has_place = check_nodes(entry, holding);
    out_.is_contested = out_.is_contested || meets_partial_reservation(entry);
    check_limits(entry, has_place ? &holding : nullptr);
    if (!entry.shape || parts_.licenses.are_free(entry)) return;
    name_running(add(JobReason::licenses, "Not enough licenses are free.",
                     "The job requests " + job_.request->licenses.str() + "." +
                         parts_.licenses.layers().describe_shortage(entry)),
                 [&](const model::Job& other) {
                   const auto holds = [&](const auto& license) {
                     return model::license_count(other.licenses(), license.first) != 0;
                   };
                   return std::ranges::any_of(entry.shape->licenses, holds) ||
                          std::ranges::any_of(entry.shape->hierarchical, holds);
                 });
  }

  /// Returns whether the job fits now.
  bool check_nodes(const QueueEntry& entry, Holding& holding) {
    if (!entry.shape) {
      add(JobReason::bad_constraints, "The job requests a node, feature or license that no longer exists.");
      return false;
    }
    const Shape& shape = parts_.shapes.of(entry);
    const ReservationAccess access = parts_.capacity.access_for(entry, shape);
    const Outcome outcome = parts_.capacity.place(entry, shape, access, usable_, holding);
    if (outcome == Outcome::placed) return true;
    if (outcome == Outcome::node_limit) return false;  // check_partition() has reported it.
    if (fits_on_paused_nodes(entry)) {
      name_paused_units(parts_.shapes.avoidance().of(job_), shape.demand.all_gres || requests_gpus(shape.demand));
      return false;
    }
    if (name_gpus_out_of_service(shape)) return false;
    // The placer looks no further when a named node is unavailable.
    if (outcome == Outcome::never || !fits_when_empty(shape, shape.nodes)) {
      add(JobReason::bad_constraints, "The nodes that the job may use cannot satisfy its request, even when idle.");
      return false;
    }
    const bool only_named = shape.required.size() != 0 && shape.required.count() >= shape.demand.max_nodes;
    Bitmap wanted = only_named ? shape.required : shape.nodes;
    if (in_reservation(entry) && reservations_.nodes(entry.reservation).any())
      wanted &= reservations_.nodes(entry.reservation);
    if (access.key != 0) name_reservations(entry, wanted);
    if (access.key != 0) name_kept_nodes(entry, wanted);
    if (in_reservation(entry)) name_reserved_gpus_out_of_service(entry, shape);
    // A large cluster always has nodes out of service: they are named only if the job cannot do without them.
    if (fits_when_empty(shape, wanted & usable_)) wanted &= usable_;
    if (Bitmap away = wanted; away.and_not(usable_).any())
      add(JobReason::node_not_avail, "Required nodes are down, drained or not responding.", reasons_of(in_, away),
          About::nodes);
    if (outcome == Outcome::busy ||
        !placer_.fits(shape, job_.request->user_id, parts_.capacity.usage(), wanted, holding))
      name_holders(wanted, shape);
    return false;
  }

  bool fits_when_empty(const Shape& shape, const Bitmap& nodes) const {
    Holding holding;
    return placer_.place(shape, job_.request->user_id, Usage(cluster_), nodes, holding) == Outcome::placed;
  }

  void name_reservations(const QueueEntry& entry, const Bitmap& wanted) {
    const TimeS now = in_.now, end = now + duration_s(job_.time_limit, &in_.partition_of(entry));
    std::vector<std::size_t> of_others;  // These are indexes of out_.obstacles.
    Bitmap unreserved = wanted & usable_;
    for (ReservationIndex i = 0; i < view_.reservations.size(); ++i) {
      const model::Reservation& reservation = reservations_.config(i);
      const model::Reservation::Period period = reservation.period(now);
      const Bitmap taken = reservations_.nodes(i) & wanted;
      if (i == entry.reservation && reservation.binds() && !reservation.active(now)) {
        add(JobReason::reservation, "The job's reservation is not active.").until =
            period.start > now ? period.start : TimeS{};
      } else if (i != entry.reservation && period.meets(now, end) && taken.any() &&
                 reservations_.concerns(in_.claim_of(entry, *entry.shape), i)) {
        add(JobReason::reservation,
            period.start > now ? "The job's time limit overlaps an upcoming reservation of suitable nodes."
                               : "Suitable nodes are reserved.",
            fmt::format("Reservation {} includes {}.", reservation.name, cluster_.hostlist(taken)), About::reservations)
            .until = period.end;
        of_others.push_back(out_.obstacles.size() - 1);
        unreserved.and_not(taken);
      }
    }
    if (of_others.empty() || !fits_when_empty(parts_.shapes.of(entry), unreserved)) return;
    for (const std::size_t index : of_others) out_.obstacles[index].is_avoidable = true;
  }

  void name_kept_nodes(const QueueEntry& entry, const Bitmap& wanted) {
    const Reservable& all = parts_.capacity.all_reservations();
    for (ReservationIndex i = 0; i < all.size(); ++i) {
      const Bitmap taken = reservations_.nodes(i) & wanted & usable_;
      if (!all[i]->is_kept || taken.none() || !reservations_.concerns(in_.claim_of(entry, *entry.shape), i)) continue;
      Obstacle& kept = add(JobReason::resources,
                           "Suitable nodes are kept for a job that waits for the replacement of a failed node.",
                           fmt::format("It keeps resources on {}.", cluster_.hostlist(taken)), About::nodes);
      kept.until = all[i]->end;
    }
  }

  void name_holders(const Bitmap& wanted, const Shape& shape) {
    const Bitmap nodes = with_gres_of(cluster_, shape, wanted & usable_);
    const FreeResources free = free_resources(cluster_, parts_.capacity.usage(), nodes);
    if (free.idle_nodes == nodes.count()) return;
    std::string detail = fmt::format("Suitable nodes in service: {}, of which {} idle. Free: {}", nodes.count(),
                                     free.idle_nodes, count_text(free.cpus, "CPU"));
    std::vector<const model::GresRequest*> scarce;
    for (const model::GresRequest& wish : shape.demand.gres) {
      const std::uint64_t count = free.gres_count(wish.name, wish.type);
      detail += ", " + gres_text(count, wish.name, wish.type);
      if (count < std::max({wish.per_job, wish.per_node * shape.demand.min_nodes, std::uint64_t{1}}))
        scarce.push_back(&wish);
    }
    if (shape.demand.counts_memory) detail += fmt::format(", and at most {} MiB on one node", free.node_memory_mib);
    const auto is_scarce = [&](const model::GresShare& held) {
      return std::ranges::any_of(scarce, [&](const model::GresRequest* wish) {
        return (held.name == wish->name || (wish->name == "gpu" && model::is_shared_gres(held.name))) &&
               (wish->type.empty() || held.type == wish->type);
      });
    };
    const auto is_on_nodes = [&](const model::Job& other) {
      return std::ranges::any_of(in_.inventory.holding(other.id).shares,
                                 [&](const Share& share) { return nodes.test(share.node); });
    };
    const auto holds_scarce = [&](const model::Job& other) {
      return std::ranges::any_of(in_.inventory.holding(other.id).shares, [&](const Share& share) {
        return nodes.test(share.node) && std::ranges::any_of(share.gres, is_scarce);
      });
    };
    name_running(add(JobReason::resources, "Other jobs are using the required resources.",
                     detail + "." + nodes_in_epilog(in_, nodes), About::nodes),
                 is_on_nodes, holds_scarce);
  }

  /// Without free nodes, backfill may still have met a limit with the resources that the job would get later.
  std::vector<acct::Breach> breaches(const QueueEntry& entry, const Holding* holding) {
    const model::Job& job = in_.job_of(entry);
    std::vector<acct::Breach> found = parts_.quotas.accounting().breaches(job, entry.partition, holding);
    const auto said = static_cast<std::uint32_t>(status_.reason);
    if (holding || !entry.shape || std::ranges::count(found, said, &acct::Breach::reason) != 0) return found;
    const Shape& shape = parts_.shapes.of(entry);
    Holding later;
    if (placer_.place(shape, job_.request->user_id, Usage(cluster_), shape.nodes, later) == Outcome::placed)
      for (acct::Breach& each : parts_.quotas.accounting().breaches(job, entry.partition, &later))
        if (each.reason == said) found.push_back(std::move(each));
    return found;
  }

  /// Without free nodes, the job is priced with what idle nodes would allocate to it.
  void check_budgets(const QueueEntry& entry, const Holding* holding) {
    if (!view_.budgets) return;
    Holding later;
    if (!holding && entry.shape) {
      const Shape& shape = parts_.shapes.of(entry);
      if (placer_.place(shape, job_.request->user_id, Usage(cluster_), shape.nodes, later) == Outcome::placed)
        holding = &later;
    }
    for (const budget::Quote& quote : parts_.quotas.accounting().quotes(in_.job_of(entry), entry.partition, holding)) {
      if (quote.cover() == budget::Cover::enough) continue;
      Obstacle& found = add(JobReason::none, "");
      found = budget_obstacle(view_, quote, found.partition, in_.now);
      if (quote.cover() == budget::Cover::set_aside)
        name_running(found, [&](const model::Job& other) { return has_set_aside(*view_.budgets, other.id, quote); });
    }
  }

  void check_limits(const QueueEntry& entry, const Holding* holding) {
    check_budgets(entry, holding);
    const JobReason first = parts_.quotas.before(entry);
    if (first == JobReason::invalid_account)
      add(first, "The user no longer has an association with the job's account.");
    if (first == JobReason::invalid_qos) add(first, "The job's association no longer has access to its QOS.");
    if (first == JobReason::qos_usage_threshold)
      add(first, "The association's fair share is below the UsageThreshold of the job's QOS.");
    for (const acct::Breach& breach : breaches(entry, holding)) {
      Obstacle& limit = add(static_cast<JobReason>(breach.reason), breach.text + ".",
                            fmt::format("Requested: {}{}.", breach.wanted,
                                        breach.used ? fmt::format("; already used: {}", breach.used) : ""),
                            About::usage);
      if (breach.used == 0) continue;
      name_running(limit, [&](const model::Job& other) {
        const model::Partition* config = cluster_.partition_named(other.partition);
        const auto scopes =
            acct::scopes_of(*view_.books, acct::claimant(other, acct::partition_qos(*view_.books, config)));
        return !other.state.completing() && std::ranges::find(scopes, breach.scope) != scopes.end();
      });
    }
  }

  /// Only jobs that wait for nodes keep others waiting, unless assoc_limit_stop says otherwise.
  void check_order(const QueueEntry& own) {
    std::vector<bool> holds_back(in_.queue.jobs().size()), shares_nodes;
    for (const QueueEntry& entry : parts_.blocking.held_back().entries()) holds_back[entry.job] = true;
    for (const PartitionInfo& other : cluster_.partitions())
      shares_nodes.push_back(other.nodes.intersects(cluster_.partitions()[own.partition].nodes));
    std::vector<bool> counted(in_.queue.jobs().size());
    std::vector<JobId> ahead;
    for (std::size_t i = 0; i < in_.queue.entries().size(); ++i) {
      const QueueEntry& entry = parts_.order.empty() ? in_.queue.entries()[i] : *parts_.order[i];
      if (&entry == &own) break;
      const JobStatus status = parts_.decisions.status(entry.job);
      const bool stops = in_.limits.stops_at_limits && status.reason != JobReason::begin_time;
      // A job that can never start still has the nodes that it names set aside.
      const bool names_nodes =
          (status.reason == JobReason::bad_constraints || status.reason == JobReason::part_node_limit) && entry.shape &&
          entry.shape->required.any();
      const bool is_own = entry.job == place_ || (job_.het && entry.id == job_.het->leader());
      if (is_own || counted[entry.job] || status.started || !shares_nodes[entry.partition]) continue;
      out_.is_contested = true;
      if (!(holds_back[entry.job] || stops || names_nodes) || entry.reservation != own.reservation ||
          (!stops && status.forecast == 0 && lacks_nodes_in_service(entry)))
        continue;
      counted[entry.job] = true;
      ahead.push_back(entry.id);
    }
    if (ahead.empty()) return;
    Obstacle& behind =
        add(JobReason::priority,
            fmt::format("{} ahead in the queue{}.", count_text(ahead.size(), "job is", "jobs are"),
                        view_.settings.backfill ? "; this job can be backfilled only if it delays none of them" : ""));
    behind.job_count = ahead.size();
    ahead.resize(std::min(ahead.size(), Obstacle::kJobsMax));
    behind.jobs = std::move(ahead);
  }

  /// Backfill reserves nothing for such a job, so it delays no other.
  bool lacks_nodes_in_service(const QueueEntry& entry) {
    constexpr std::size_t kShapesMax = 200;
    if (!in_.has_backfill() || !entry.shape || entry.shape->required.any()) return false;
    if (const auto known = lacks_nodes_.find(entry.shape); known != lacks_nodes_.end()) return known->second;
    if (lacks_nodes_.size() == kShapesMax) return false;
    return lacks_nodes_[entry.shape] =
               (!entry.shape->nodes.subset_of(usable_) || nodes_lacking_gpus(cluster_, *entry.shape).any()) &&
               !placer_.place_when_idle(*entry.shape, entry.shape->nodes & usable_);
  }

  /// As in Slurm, a job that a reservation stops blocks no other. Those can then take its unreserved nodes.
  bool meets_partial_reservation(const QueueEntry& entry) const {
    if (!entry.shape || !out_.forecast) return false;
    const TimeS end = out_.forecast->start + duration_s(job_.time_limit, &in_.partition_of(entry));
    for (ReservationIndex i = 0; i < view_.reservations.size(); ++i) {
      const model::Reservation& reservation = reservations_.config(i);
      const Bitmap& reserved = reservations_.nodes(i);
      if (i != entry.reservation && reservation.period(in_.now).meets(in_.now, end) &&
          reserved.intersects(entry.shape->nodes) &&
          !(reservation.whole_nodes && entry.shape->nodes.subset_of(reserved)))
        return true;
    }
    return false;
  }

  /// Backfill reserves neither a share of a limit nor, by default, licenses.
  bool shares_more_than_nodes() const {
    if (!job_.request->licenses.empty() && !in_.limits.options.bf_licenses) return true;
    if (!view_.books || !(view_.settings.enforce & model::enforce_flag::limits)) return false;
    return std::ranges::any_of(split_names(job_.partition), [&](std::string_view name) {
      const std::uint32_t qos = acct::partition_qos(*view_.books, cluster_.partition_named(name));
      return acct::has_shared_limit(*view_.books, acct::claimant(job_, qos));
    });
  }

  /// A job with a dependency is not in the pass's queue yet.
  bool has_ineligible_rival() const {
    bool found = false;
    view_.pending.for_each([&](std::uint64_t, const auto& other) {
      found = other->priority != 0 && (!other->dependencies.empty() || !other->staged_in()) &&
              (view_.settings.multifactor || other->priority >= job_.priority || other->partition != job_.partition);
      return !found;
    });
    return found;
  }

  /// Some reasons arise only from the moment of the job's turn: its other components, or the place that backfill found.
  void add_reason_of_pass() {
    const JobReason said = status_.has_reason ? status_.reason : JobReason::priority;
    const bool lacks_resources = said == JobReason::priority || said == JobReason::resources ||
                                 said == JobReason::node_not_avail || said == JobReason::licenses;
    if (lacks_resources ? !out_.obstacles.empty() : std::ranges::count(out_.obstacles, said, &Obstacle::reason) != 0)
      return;
    add(lacks_resources && !job_.het ? JobReason::priority : said,
        job_.het          ? "All components of a heterogeneous job must start together, on separate nodes."
        : lacks_resources ? "The scheduler has not reached the job yet."
                          : "The job cannot start on the nodes that were selected for it.",
        parts_.decisions.text_of(status_),
        lacks_resources || job_.het ? About::job : About::usage);  // On other nodes, the job may meet the limit.
  }

  const PassInput& in_;
  ExaminedParts parts_;
  const Plan& plan_;
  std::uint32_t place_;  // It is an index of Queue::jobs().
  const Cluster& cluster_ = in_.cluster;
  const View& view_ = in_.view;
  const Bitmap& usable_ = in_.inventory.usable();
  Placer& placer_ = parts_.capacity.placer();
  const Reservations& reservations_ = parts_.capacity.reservations();
  const model::Job& job_ = *in_.queue.jobs()[place_].job;
  JobStatus status_ = parts_.decisions.status(place_);
  std::string partition_;     // For a job with several partitions, this one is being examined.
  std::deque<Shape> shapes_;  // The placer remembers shapes by their addresses.
  std::map<const Shape*, bool> lacks_nodes_;
  Explanation out_;
};

}  // namespace

Explanation examine_job(const PassInput& in, const ExaminedParts& parts, const Plan& plan, JobId job) {
  Explanation out;
  out.starts_now = std::ranges::find(plan.starts, job, &Placement::job) != plan.starts.end();
  for (std::uint32_t place = 0; place < in.queue.jobs().size() && !out.starts_now; ++place)
    if (const model::Job* queued = in.queue.jobs()[place].job; queued && queued->id == job)
      return Examination(in, parts, plan, place).run();
  return out;
}

}  // namespace flurm::sched

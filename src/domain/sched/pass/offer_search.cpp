// sched/pass/offer_search.cpp — see offer_search.hpp.
#include "sched/pass/offer_search.hpp"

#include <algorithm>
#include <functional>

#include "sched/explain/free_resources.hpp"
#include "sched/pass/slot_search.hpp"

namespace flurm::sched {

using model::JobReason;

namespace {

constexpr std::uint32_t kYearMinutes = 365 * 24 * 60;

/// The largest number up to `most` for which `holds` is true. It must be true for 1.
std::uint64_t last_that(std::uint64_t most, const std::function<bool(std::uint64_t)>& holds) {
  if (most <= 1 || holds(most)) return std::max<std::uint64_t>(most, 1);
  std::uint64_t least = 1;
  while (least + 1 < most) {
    const std::uint64_t middle = least + (most - least) / 2;
    (holds(middle) ? least : most) = middle;
  }
  return least;
}

}  // namespace

model::Job enlarged(model::Job smallest, const StartableJob& size, bool on_one_node) {
  auto request = std::make_shared<model::JobRequest>(*smallest.request);
  const std::string gpus = request->tres_per_job;
  smallest.time_limit = request->time_limit = size.minutes;
  request->min_nodes = 1;
  request->max_nodes = on_one_node ? 1 : 0;
  if (gpus.empty())
    request->num_tasks = request->min_cpus = static_cast<std::uint32_t>(size.count);
  else
    request->tres_per_job = gpus.substr(0, gpus.find_last_of(":=") + 1) + std::to_string(size.count);
  smallest.request = std::move(request);
  return smallest;
}

StartOffer OfferSearch::offer_for(const model::Job& smallest) {
  partition_ = in_.cluster.partition_index(smallest.partition);
  StartOffer offer{.obstacle = JobReason::part_config};
  if (partition_ == in_.cluster.partitions().size()) return offer;
  offer.free = free_resources(in_.cluster, parts_.capacity.usage(), open_nodes(smallest));
  offer.obstacle = obstacle_of(enlarged(smallest, {1, 1}, true));
  if (offer.obstacle != JobReason::none) return offer;
  const auto gpus = model::parse_gres_wish(smallest.request->tres_per_job.str(), in_.view.settings.gres_types);
  const std::uint64_t most =
      gpus && !gpus->empty() ? offer.free.gres_count("gpu", gpus->front().type) : offer.free.cpus;
  offer.on_one_node = largest(smallest, most, true);
  offer.largest = largest(smallest, most, false);
  if (offer.largest->count <= offer.on_one_node->count) offer.largest = offer.on_one_node;
  return offer;
}

Bitmap OfferSearch::open_nodes(const model::Job& job) {
  Bitmap nodes = in_.partition_nodes(partition_) & in_.inventory.usable();
  const Shape* shape = parts_.capacity.reservations().empty() ? nullptr : shape_for(job);
  if (!shape) return nodes;
  const Claim claim{.shape = shape, .request = job.request.get()};
  Bitmap(nodes).for_each([&](std::size_t i) {
    if (parts_.capacity.reservations().node_open(claim, static_cast<NodeIndex>(i), in_.now, 1) != in_.now)
      nodes.clear(i);
  });
  return nodes;
}

const Shape* OfferSearch::shape_for(const model::Job& job) {
  auto shape = make_shape(*job.request, partition_, in_.cluster, in_.view.settings);
  if (!shape) return nullptr;
  return &parts_.avoidance.without_paused(shapes_.emplace_back(std::move(*shape)), kNoReservation, job);
}

JobReason OfferSearch::obstacle_of(const model::Job& job, const Shape* shape) {
  const PartitionInfo& info = in_.cluster.partitions()[partition_];
  if (const auto reason = partition_reason(job, info, in_.cluster, in_.view.settings, in_.view.books.get());
      reason != JobReason::none)
    return reason;
  if (const JobReason limit = parts_.accounting.before(job, partition_); limit != JobReason::none) return limit;
  if (!shape) shape = shape_for(job);
  if (!shape) return JobReason::bad_constraints;
  if (parts_.blocking.is_stopped(partition_) || (!in_.has_backfill() && parts_.blocking.is_blocked(partition_)))
    return JobReason::priority;
  Bitmap withheld = in_.inventory.usable();
  withheld.and_not(parts_.blocking.available());
  const Claim claim{.shape = shape, .request = job.request.get(), .without = in_.has_backfill() ? nullptr : &withheld};
  const std::int64_t seconds = duration_s(job.time_limit, info.config.get());
  auto slot = parts_.backfill.find(claim, {seconds, true});
  if (!slot) return JobReason::resources;
  fit_slot_to_limits(parts_.backfill, parts_.capacity.limit_fit(), job, claim, seconds, *slot);
  return parts_.accounting.after(job, partition_, slot->resources());
}

StartableJob OfferSearch::largest(const model::Job& smallest, std::uint64_t most, bool on_one_node) {
  // A gap shrinks while the user reads, so a job has to fit with a minute more, unless a limit is what ends it.
  const auto obstacle = [&](const StartableJob& size, const Shape* shape = nullptr) {
    return obstacle_of(enlarged(smallest, size, on_one_node), shape);
  };
  StartableJob best{.minutes = 1};
  best.count = last_that(most, [&](std::uint64_t count) { return obstacle({count, 1}) == JobReason::none; });
  const Shape* shape = shape_for(enlarged(smallest, best, on_one_node));
  if (obstacle({best.count, kInfinite32}, shape) == JobReason::none) return {best.count, kInfinite32};
  best.minutes = static_cast<std::uint32_t>(last_that(kYearMinutes, [&](std::uint64_t minutes) {
    return obstacle({best.count, static_cast<std::uint32_t>(minutes)}, shape) == JobReason::none;
  }));
  if (best.minutes > 1 && obstacle({best.count, best.minutes + 1}, shape) == JobReason::resources) --best.minutes;
  return best;
}

}  // namespace flurm::sched

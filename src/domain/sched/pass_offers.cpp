// sched/pass_offers.cpp — after all queued jobs have had their turns: the largest further job that would start at once.
#include <algorithm>
#include <deque>

#include "sched/explain/free_resources.hpp"
#include "sched/pass.hpp"
#include "sched/select/limits.hpp"

namespace flurm::sched {

using model::JobReason;

namespace {

constexpr std::uint32_t kYearMinutes = 365 * 24 * 60;

/// The last of 1 … most for which `holds`, which it does for 1.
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

class Pass::OfferSearch {
 public:
  OfferSearch(Pass& pass, Backfill& slots) : pass_(pass), cluster_(pass.cluster_), slots_(slots) {}

  StartOffer offer_for(const model::Job& smallest) {
    partition_ = cluster_.partition_index(smallest.partition);
    StartOffer offer{.obstacle = JobReason::part_config};
    if (partition_ == cluster_.partitions().size()) return offer;
    offer.free = free_resources(cluster_, pass_.usage_, open_nodes(smallest));
    offer.obstacle = obstacle_of(enlarged(smallest, {1, 1}, true));
    if (offer.obstacle != JobReason::none) return offer;
    const auto gpus = model::parse_gres_wish(smallest.request->tres_per_job.str(), pass_.view_.settings.gres_types);
    const std::uint64_t most =
        gpus && !gpus->empty() ? offer.free.gres_count("gpu", gpus->front().type) : offer.free.cpus;
    offer.on_one_node = largest(smallest, most, true);
    offer.largest = largest(smallest, most, false);
    if (offer.largest->count <= offer.on_one_node->count) offer.largest = offer.on_one_node;
    return offer;
  }

 private:
  Bitmap open_nodes(const model::Job& job) {
    Bitmap nodes = cluster_.partitions()[partition_].nodes & pass_.inventory_.usable();
    const Shape* shape = pass_.reservations_.empty() ? nullptr : shape_for(job);
    if (!shape) return nodes;
    const Claim claim{.shape = shape, .request = job.request.get()};
    Bitmap(nodes).for_each([&](std::size_t i) {
      if (pass_.reservations_.node_open(claim, static_cast<NodeIndex>(i), pass_.now_, 1) != pass_.now_) nodes.clear(i);
    });
    return nodes;
  }

  const Shape* shape_for(const model::Job& job) {
    auto shape = make_shape(*job.request, partition_, cluster_, pass_.view_.settings);
    return shape ? &pass_.without_paused_nodes(shapes_.emplace_back(std::move(*shape)), kNoReservation, job) : nullptr;
  }

  /// `shape` is that of the job, if it is known.
  JobReason obstacle_of(const model::Job& job, const Shape* shape = nullptr) {
    const PartitionInfo& info = cluster_.partitions()[partition_];
    if (const auto reason = partition_reason(job, info, cluster_, pass_.view_.settings, pass_.view_.books.get());
        reason != JobReason::none)
      return reason;
    if (const JobReason limit = pass_.assoc_limits_.before(job, partition_); limit != JobReason::none) return limit;
    if (!shape) shape = shape_for(job);
    if (!shape) return JobReason::bad_constraints;
    if (pass_.stopped_[partition_] || (!pass_.has_backfill() && pass_.blocked_[partition_])) return JobReason::priority;
    Bitmap withheld = pass_.inventory_.usable();
    withheld.and_not(pass_.available_);
    const Claim claim{
        .shape = shape, .request = job.request.get(), .without = pass_.has_backfill() ? nullptr : &withheld};
    const auto slot = slots_.find(claim, {duration_s(job.time_limit, info.config.get()), true});
    if (!slot) return JobReason::resources;
    return pass_.assoc_limits_.after(job, partition_, slot->resources());
  }

  StartableJob largest(const model::Job& smallest, std::uint64_t most, bool on_one_node) {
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

  Pass& pass_;
  const Cluster& cluster_;
  Backfill& slots_;
  std::size_t partition_ = 0;
  std::deque<Shape> shapes_;  // the placer and backfill remember shapes by their addresses
};

std::vector<StartOffer> Pass::offers(const std::vector<model::Job>& smallest) {
  std::vector<StartOffer> found;
  with_plan_ = [&](Backfill& slots) {
    OfferSearch search(*this, slots);
    for (const model::Job& each : smallest) found.push_back(search.offer_for(each));
  };
  run();
  return found;
}

}  // namespace flurm::sched

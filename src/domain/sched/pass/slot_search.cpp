// sched/pass/slot_search.cpp — see slot_search.hpp.
#include "sched/pass/slot_search.hpp"

#include <algorithm>

namespace flurm::sched {

Backfill& SlotSearch::backfill() {
  if (backfill_) return *backfill_;
  const Limits& limits = in_.limits;
  const auto predicted_end = [&](const model::Job& job) {
    if (limits.by_predictions) return job.start_time + parts_.run_times.predicted_s(job, kWithoutLimitS);
    const TimeS end = job.start_time + std::int64_t{job.predicted_s};
    return end > in_.now ? end : kNever;  // An overdue job has its time limit.
  };
  const bool predicts = limits.by_predictions || limits.policy.uses_predictions;
  if (predicts)
    predicted_ = in_.inventory.predicted_timelines(
        predicted_end, limits.by_predictions ? Bitmap() : parts_.run_times.firm_nodes(), in_.now);
  profile_.emplace(in_.cluster, predicts ? predicted_ : in_.inventory.timelines(),
                   predicts ? nullptr : &parts_.kept_plan.bounds());
  backfill_.emplace(in_.inventory, parts_.capacity.placer(), *profile_, parts_.capacity.reservations(),
                    parts_.capacity.usage(), predicts ? without_memory_ : parts_.kept_plan, in_.now);
  for (const auto& [holding, until] : parts_.starts.held()) backfill_->hold(holding, until);
  if (limits.options.bf_licenses) parts_.licenses.plan_releases();
  return *backfill_;
}

void fit_slot_to_limits(Backfill& backfill, LimitFit& limits, const model::Job& job, const Claim& claim,
                        std::int64_t duration_s, Backfill::Slot& slot) {
  if (limits.is_within(job, *claim.shape, slot.resources())) return;
  const FitsOn fits_on = [&](const Bitmap& nodes, Holding& trial) {
    Bitmap without = claim.shape->nodes;
    without.and_not(nodes);
    if (claim.without) without |= *claim.without;
    auto found = backfill.find({claim.own, claim.shape, claim.request, &without}, {duration_s, true});
    if (found) trial = std::move(found->holding);
    return found.has_value();
  };
  if (Holding holding = slot.resources(); limits.obey(job, *claim.shape, fits_on, holding))
    slot = {slot.start, std::move(holding)};
}

std::optional<Backfill::Slot> SlotSearch::find(const QueueEntry& entry, const Claim& claim, Backfill::Search search) {
  std::optional<Slot> slot = find_with_licenses(entry, claim, search);
  if (slot && slot->start == in_.now && !search.is_out_of_turn)
    fit_slot_to_limits(backfill(), parts_.capacity.limit_fit(), in_.job_of(entry), claim, search.duration_s, *slot);
  return slot;
}

std::optional<Backfill::Slot> SlotSearch::find_with_licenses(const QueueEntry& entry, const Claim& claim,
                                                             Backfill::Search search) {
  Backfill& slots = backfill();
  const bool has_licenses = parts_.licenses.are_free(entry);
  if (!in_.plans_licenses(entry) || search.now_only) return has_licenses ? slots.find(claim, search) : std::nullopt;
  TimeS& from = search.earliest = std::max(search.earliest, in_.now);
  constexpr int kRoundsMax = 100;
  for (int round = 0; round < kRoundsMax; ++round) {
    from = parts_.licenses.earliest(entry, from, search.duration_s).first;
    // In the second case, an advance reservation has the licenses.
    if (from == kNever || (from == in_.now && !has_licenses)) break;
    auto slot = slots.find(claim, search);
    if (!slot || slot->start == from) return slot;
    from = slot->start;
  }
  return std::nullopt;
}

std::optional<Backfill::Slot> SlotSearch::find_best(const QueueEntry& entry, Backfill::Search& search) {
  const auto find_for = [&](const Shape& shape, bool at_once) {
    return find(entry, in_.claim_of(entry, shape), {search.duration_s, at_once, {}, search.is_out_of_turn});
  };
  std::optional<Slot> slot;
  for (const ShapeChoice::Preference& choice : parts_.shapes.preferences(entry)) {
    slot = find_for(*choice.shape, true);  // Only an immediate start is worth a preference.
    if (slot && !search.is_out_of_turn &&
        !parts_.capacity.limit_fit().is_within(in_.job_of(entry), *choice.shape, slot->resources()))
      slot.reset();
    if (!slot) continue;
    slot->holding.preferred = choice.has_preferred_features;
    break;
  }
  if (!slot) slot = find_for(parts_.shapes.of(entry), search.now_only);
  if (!slot || !slot->resources().boot_features) return slot;
  search.duration_s += in_.settings().features.boot_time_s;
  return find_for(parts_.shapes.of(entry), search.now_only);
}

std::optional<std::pair<Backfill::Slot, std::uint32_t>> SlotSearch::find_shorter(const QueueEntry& entry,
                                                                                 bool is_out_of_turn) {
  const model::Job& job = in_.job_of(entry);
  std::uint32_t least = job.request->time_min;
  auto most = static_cast<std::uint32_t>(duration_s(in_.time_limit_of(entry), &in_.partition_of(entry)) / 60);
  if (job.request->deadline || least == 0 || least >= most || in_.settings().time_min_as_soft_limit)
    return std::nullopt;
  const Claim claim = in_.claim_of(entry, parts_.shapes.of(entry));
  auto slot = backfill().find(claim, {std::int64_t{least} * 60, true, {}, is_out_of_turn});
  if (!slot) return std::nullopt;
  while (least + 1 < most && !is_out_of_turn) {  // There is a slot for `least`, and none for `most`.
    const std::uint32_t middle = least + (most - least) / 2;
    if (auto longer = backfill().find(claim, {std::int64_t{middle} * 60, true})) {
      slot = std::move(longer);
      least = middle;
    } else {
      most = middle;
    }
  }
  if (!is_out_of_turn)
    fit_slot_to_limits(backfill(), parts_.capacity.limit_fit(), job, claim, std::int64_t{least} * 60, *slot);
  return std::pair(std::move(*slot), least);
}

std::optional<Forecast> SlotSearch::forecast_after_pause(const QueueEntry& entry, TimeS planned) {
  if (!in_.limits.report_starts) return std::nullopt;
  const TimeS until = parts_.shapes.avoidance().of(in_.job_of(entry)).until;
  if (!until || until >= planned) return std::nullopt;
  const Claim claim = in_.claim_of(entry, parts_.shapes.requested(entry));
  const auto slot = find(entry, claim, {parts_.run_times.planned_s(entry), false, until});
  if (!slot || slot->start >= planned) return std::nullopt;
  Forecast forecast = parts_.run_times.forecast_of(entry, slot->start, slot->resources());
  forecast.is_reserved = false;
  return forecast;
}

bool SlotSearch::take(const QueueEntry& entry, const Slot& slot, std::int64_t duration_s) {
  ++parts_.count.places;
  const bool is_starving = in_.waited_s(entry) >= in_.limits.policy.starvation_s;
  if (!backfill().take(slot, duration_s, is_starving) || slot.start == in_.now) return false;
  if (in_.plans_licenses(entry)) parts_.licenses.reserve(entry, slot.start, duration_s);
  return true;
}

void SlotSearch::finish(std::vector<Forecast>& forecasts) {
  if (backfill_) parts_.count.kept = backfill_->taken_over();
  for (const auto& [forecast, booked] : unnamed_) {
    Bitmap nodes(in_.cluster.size());
    for (const NodeIndex node : backfill_->booked_nodes(booked)) nodes.set(node);
    forecasts[forecast].nodes = in_.cluster.hostlist(nodes);
  }
}

}  // namespace flurm::sched

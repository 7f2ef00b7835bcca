// sched/pass_backfill.cpp — backfill for one job: it starts now, preempts others, or gets a later slot.
#include <algorithm>

#include "sched/pass.hpp"

namespace flurm::sched {

using model::JobReason;

bool Pass::reserves_nothing(const QueueEntry& entry) const {
  return blocks_nothing(entry) || assoc_limits_.reserves_nothing(job_of(entry));
}

void Pass::answer_planned(std::uint32_t job, Forecast forecast) {
  if (!answers_[job].given) answer(job, JobReason::priority);  // one that was only behind others has a time now
  planned_.push_back(std::move(forecast));
  answers_[job].planned = static_cast<std::uint32_t>(planned_.size());
}

std::optional<Backfill::Slot> Pass::find_slot(const QueueEntry& entry, const Claim& claim, Backfill& slots,
                                              Backfill::Search search) {
  const bool has_them = has_licenses(entry);
  if (!plans_licenses(entry) || search.now_only) return has_them ? slots.find(claim, search) : std::nullopt;
  TimeS& from = search.earliest = std::max(search.earliest, now_);
  constexpr int kRoundsMax = 100;
  for (int round = 0; round < kRoundsMax; ++round) {
    from = earliest_licenses(entry, from, search.duration_s).first;
    if (from == kNever || (from == now_ && !has_them)) break;  // in the second case, an advance reservation has them
    auto slot = slots.find(claim, search);
    if (!slot || slot->start == from) return slot;
    from = slot->start;
  }
  return std::nullopt;
}

std::optional<Backfill::Slot> Pass::best_slot(const QueueEntry& entry, Backfill& slots, Backfill::Search& search) {
  const auto find = [&](const Shape& shape, bool at_once) {
    return find_slot(entry, claim_of(entry, shape), slots, {search.duration_s, at_once, {}, search.is_out_of_turn});
  };
  std::optional<Backfill::Slot> slot;
  for (const FirstChoice& choice : first_choices(entry)) {
    slot = find(*choice.shape, true);  // only a start at once is worth a preference
    if (!slot) continue;
    slot->holding.preferred = choice.has_preferred_features;
    break;
  }
  if (!slot) slot = find(shape_of(entry), search.now_only);
  if (!slot || !slot->resources().boot_features) return slot;
  search.duration_s += inventory_.settings().features.boot_time_s;
  return find(shape_of(entry), search.now_only);
}

bool Pass::take_slot(const QueueEntry& entry, Backfill& slots, const Backfill::Slot& slot, std::int64_t duration_s) {
  ++plan_.backfill.places;
  const bool is_starving = waited_s(entry) >= limits_.policy.starvation_s;
  if (!slots.take(slot, duration_s, is_starving) || slot.start == now_) return false;
  if (plans_licenses(entry))
    license_plan_.reserve(earliest_licenses(entry, slot.start, duration_s).second, slot.start, slot.start + duration_s);
  return true;
}

/// One job, or the first tasks of an array: those that start now, and as many more as are allowed.
Pass::Spent Pass::plan_tasks(const QueueEntry& entry, Backfill& slots, Allowance allowance) {
  const model::Job& job = job_of(entry);
  const bool many = job.array && job.array->task == kNoVal32;
  model::TaskSet left = many ? tasks_left(entry) : model::TaskSet{};
  if (many && left.empty()) return {};
  const auto is_stopped = [&](JobReason limit) {
    if (limit != JobReason::none) stop(entry, limit);
    return limit != JobReason::none;
  };
  Answer& answer = answers_[entry.job];
  Spent spent;
  while (array_has_room(job) && !is_stopped(assoc_limits_.before(job, entry.partition))) {
    ++plan_.backfill.tried;
    const std::uint32_t task = many ? left.first() : kNoVal32;
    Backfill::Search search{planned_s(entry), allowance.plans == 0};
    std::optional<Backfill::Slot> slot = best_slot(entry, slots, search);
    const std::int64_t duration = search.duration_s;
    const auto starts = [&] { return slot && slot->start == now_; };
    std::uint32_t minutes = kNoVal32;
    std::optional<Preemption::Way> way;
    if (!starts() && has_licenses(entry)) {
      if (auto now_already = shorter(entry, slots)) {
        std::tie(slot, minutes) = std::move(*now_already);
      } else if (may_preempt(entry)) {  // not over those for whom the time is kept
        --ways_left_;
        way = find_way(entry, slots.unplanned(duration), duration);
        if (!way && slot && slot->sample) slot = best_slot(entry, slots, search);  // its group has named nodes now
      }
    }
    if (way) slot = {now_, way->holding};
    const bool fails = !slot || is_stopped(over_limit(entry, slot->resources()));
    if ((fails || !starts()) && allowance.plans != 0) ++spent.plans;
    if (fails) break;
    const std::size_t booked = slots.booked();
    if (take_slot(entry, slots, *slot, minutes == kNoVal32 ? duration : std::int64_t{minutes} * 60))
      ++spent.reservations;
    auto sooner = starts() || answer.planned != 0 ? std::nullopt : forecast_after_pause(entry, slots, slot->start);
    if (sooner) answer_planned(entry.job, std::move(*sooner));
    if (slots.booked() != booked && answer.planned == 0 && limits_.report_starts)
      unnamed_.emplace_back(planned_.size(), booked);
    if (way)
      make_way(entry, task, std::move(*way));
    else if (starts())
      start(entry, task, std::move(slot->holding), minutes);
    else if (answer.planned == 0)
      answer_planned(entry.job, forecast_of(entry, slot->start + allowance.backlog_s, slot->resources()));
    if (!starts() && plans_licenses(entry) && answer.reason == JobReason::priority && !has_licenses(entry))
      answer.reason = JobReason::licenses;  // they are free, but planned for a job further up
    if (many) left.erase(task);
    if (left.empty()) answer.started = starts() && !answer.makes_way;
    if (left.empty() || (!starts() && spent.plans == allowance.plans)) break;
  }
  return spent;
}

std::optional<std::pair<Backfill::Slot, std::uint32_t>> Pass::shorter(const QueueEntry& entry, Backfill& slots,
                                                                      bool is_out_of_turn) {
  const model::Job& job = job_of(entry);
  std::uint32_t least = job.request->time_min;
  auto most = static_cast<std::uint32_t>(duration_s(time_limit_of(entry), &partition_of(entry)) / 60);
  if (job.request->deadline || least == 0 || least >= most || inventory_.settings().time_min_as_soft_limit)
    return std::nullopt;
  const Claim claim = claim_of(entry, shape_of(entry));
  auto slot = slots.find(claim, {std::int64_t{least} * 60, true, {}, is_out_of_turn});
  if (!slot) return std::nullopt;
  while (least + 1 < most && !is_out_of_turn) {  // there is a place for `least`, and none for `most`
    const std::uint32_t middle = least + (most - least) / 2;
    if (auto longer = slots.find(claim, {std::int64_t{middle} * 60, true})) {
      slot = std::move(longer);
      least = middle;
    } else {
      most = middle;
    }
  }
  return std::pair(std::move(*slot), least);
}

}  // namespace flurm::sched

// sched/pass_backfill.cpp — the second half of a pass: times and places for the jobs that the first half held back.
#include <algorithm>

#include "base/crash_context.hpp"
#include "sched/pass.hpp"

namespace flurm::sched {

using model::JobReason;

bool Pass::reserves_nothing(const QueueEntry& entry) const {
  const model::Job& job = job_of(entry);
  return assoc_limits_.reserves_nothing(job) || assoc_limits_.too_low_to_reserve(job, entry.partition, entry.priority);
}

/// Gives each job that is held back the earliest time that delays none before it; that may be now.
void Pass::backfill(LastBackfill& last) {
  const auto has_given = [&] { return !started_.empty() || !plan_.preempted.empty(); };
  if (!has_given() && is_as_before(last)) return repeat(last);
  plan_.backfill = {.ran = true, .queue = static_cast<std::uint32_t>(held_back_.size())};
  Profile profile(cluster_, inventory_.timelines());
  for (const auto& [holding, until] : started_) profile.hold(holding, until);
  Backfill slots(cluster_, inventory_.usable(), placer_, profile, reservations_, usage_, now_,
                 inventory_.known_until());
  stopped_.assign(stopped_.size(), false);  // who is behind such a job is not here
  bool reads_further = false;               // the other components of a heterogeneous job may stand anywhere
  const auto has_time = [&] {
    return searches_ != limits_.backfill_jobs_max && found_.entries.size() != limits_.backfill_depth_max;
  };
  for (const QueueEntry& entry : held_back_.entries()) {
    if (!has_time()) break;
    found_.entries.push_back({queue_.pending().get(entry.id.v), entry.partition, entry.reservation});
    if (stopped_[entry.partition] && entry.reservation == kNoReservation) continue;
    if (answers_[entry.job].started || answers_[entry.job].makes_way || !entry.shape) continue;
    ++plan_.backfill.looked;
    if (entry.component) {
      reads_further = true;
      plan_together(entry, slots);
    } else {
      plan_tasks(entry, slots);
    }
  }
  found_.had_time_left = has_time();
  found_.count = plan_.backfill;
  last = has_given() || reads_further ? LastBackfill{} : std::move(found_);
}

bool Pass::is_as_before(const LastBackfill& last) const {
  const std::size_t count = last.entries.size();
  if (count == 0 || held_back_.size() < count || (last.had_time_left && held_back_.size() != count)) return false;
  const auto same = [&](const auto& was, const QueueEntry& is) {
    return was.job.get() == queue_.jobs()[is.job].job && was.partition == is.partition &&
           was.reservation == is.reservation;
  };
  return std::ranges::equal(last.entries, held_back_.entries() | std::views::take(count), same);
}

void Pass::repeat(const LastBackfill& last) {
  plan_.backfill = last.count;
  plan_.backfill.queue = static_cast<std::uint32_t>(held_back_.size());
  plan_.backfill.repeated = true;
  auto entries = held_back_.entries();
  auto entry = entries.begin();
  std::size_t at = 0;
  for (const LastBackfill::Finding& finding : last.findings) {
    for (; at < finding.entry; ++at) ++entry;
    const std::uint32_t job = entry->job;
    if (const auto* limit = std::get_if<JobReason>(&finding.what))
      answer(job, *limit);
    else
      answer_planned(job, std::get<Forecast>(finding.what));
  }
}

void Pass::stop_in_backfill(const QueueEntry& entry, JobReason limit) {
  found_.findings.push_back({found_.entries.size() - 1, limit});
  stop(entry, limit);
}

void Pass::answer_planned(std::uint32_t job, Forecast forecast) {
  if (!answers_[job].given) answer(job, JobReason::priority);  // one that was only behind others has a time now
  planned_.push_back(std::move(forecast));
  answers_[job].planned = static_cast<std::uint32_t>(planned_.size());
}

/// One job, or the first tasks of an array: those that start now, and a few more.
void Pass::plan_tasks(const QueueEntry& entry, Backfill& slots) {
  const crash::JobScope scope(entry.id.v);
  const model::Job& job = job_of(entry);
  const bool many = job.array && job.array->task == kNoVal32;
  model::TaskSet left = many ? tasks_left(entry) : model::TaskSet{};
  if (many && left.empty()) return;
  const std::int64_t run_s = planned_s(entry);
  Answer& answer = answers_[entry.job];
  const bool planned_elsewhere = answer.planned != 0;
  for (int planned = 0; planned < kTasksPlannedMax && searches_ < limits_.backfill_jobs_max;) {
    if (!array_has_room(job) || !has_licenses(entry)) return;
    if (const JobReason limit = assoc_limits_.before(job, entry.partition); limit != JobReason::none)
      return stop_in_backfill(entry, limit);
    ++plan_.backfill.tried;
    std::optional<Backfill::Slot> slot;
    std::int64_t duration = run_s;
    if (const Shape* preferred = entry.shape->preferred.get()) {  // only a start at once is worth a preference
      slot = slots.find(claim_of(entry, *preferred), duration, true);
      if (slot) slot->holding.preferred = true;
    }
    if (!slot) slot = slots.find(claim_of(entry, shape_of(entry)), duration, planned_elsewhere);
    if (slot && slot->holding.boot_features) {
      duration += inventory_.settings().features.boot_time_s;
      slot = slots.find(claim_of(entry, shape_of(entry)), duration, planned_elsewhere);
    }
    std::uint32_t minutes = kNoVal32;
    if (!slot || slot->start != now_)
      if (auto now_already = shorter(entry, slots)) std::tie(slot, minutes) = std::move(*now_already);
    const bool starts = slot && slot->start == now_;
    if (!starts) ++searches_;
    if (!starts && preemption_ && ways_left_ > 0) {  // not over those for whom the time is kept
      --ways_left_;
      std::optional<Preemption::Way> way;
      if (preemption_->may_help(entry, job)) way = find_way(entry, slots.unplanned(duration), duration);
      if (way) {
        if (const JobReason limit = over_limit(entry, way->holding); limit != JobReason::none)
          return stop_in_backfill(entry, limit);
        slots.take({now_, way->holding}, duration);
        make_way(entry, many ? left.first() : kNoVal32, std::move(*way));
        if (many) left.erase(left.first());
        if (!left.empty()) continue;
        answer.started = !answer.makes_way;
        return;
      }
    }
    if (!slot || (!starts && reserves_nothing(entry))) return;
    if (const JobReason limit = over_limit(entry, slot->holding); limit != JobReason::none)
      return stop_in_backfill(entry, limit);
    slots.take(*slot, minutes == kNoVal32 ? duration : std::int64_t{minutes} * 60);
    ++plan_.backfill.places;
    if (starts) {
      start(entry, many ? left.first() : kNoVal32, std::move(slot->holding), minutes);
    } else {
      ++planned;
      if (answer.planned == 0) {
        answer_planned(entry.job, forecast_of(entry, slot->start, slot->holding));
        found_.findings.push_back({found_.entries.size() - 1, planned_.back()});
      }
    }
    if (many) left.erase(left.first());
    if (!left.empty()) continue;
    answer.started = starts;
    return;
  }
}

std::optional<std::pair<Backfill::Slot, std::uint32_t>> Pass::shorter(const QueueEntry& entry, Backfill& slots) {
  const model::Job& job = job_of(entry);
  std::uint32_t least = job.request->time_min;
  auto most = static_cast<std::uint32_t>(duration_s(job.time_limit, &partition_of(entry)) / 60);
  if (job.request->deadline || least == 0 || least >= most || inventory_.settings().time_min_as_soft_limit)
    return std::nullopt;
  const Claim claim = claim_of(entry, shape_of(entry));
  auto slot = slots.find(claim, std::int64_t{least} * 60, true);
  if (!slot) return std::nullopt;
  while (least + 1 < most) {  // there is a place for `least`, and none for `most`
    const std::uint32_t middle = least + (most - least) / 2;
    if (auto longer = slots.find(claim, std::int64_t{middle} * 60, true)) {
      slot = std::move(longer);
      least = middle;
    } else {
      most = middle;
    }
  }
  return std::pair(std::move(*slot), least);
}

}  // namespace flurm::sched

// state/accounting/goodput.cpp — see goodput.hpp.
#include "state/accounting/goodput.hpp"

#include <algorithm>
#include <tuple>

#include "codec/archive.hpp"
#include "state/accounting/capacity.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, ResourceTime& time) {
  ar("cpu_s", time.cpu_s);
  ar("gpu_s", time.gpu_s);
}

void fields(codec::Archive& ar, GoodputDay& day) {
  ar("day", day.day);
  ar("capacity", day.capacity);
  ar("unavailable", day.unavailable);
  ar("checks", day.checks);
  ar("idle_gpu_s", day.idle_gpu_s);
  for (const auto& [name, times] : {std::pair{"by_outcome", &day.by_outcome}, {"last_hour", &day.last_hour}}) {
    std::vector<ResourceTime> list(times->begin(), times->end());
    ar(name, list);
    list.resize(times->size());
    if (ar.fills()) std::ranges::copy(list, times->begin());
  }
}

void fields(codec::Archive& ar, Loss& loss) {
  ar("node", loss.node);
  ar("job", loss.job);
  ar("user_id", loss.user_id);
  ar("account", loss.account);
  ar("mcs_label", loss.mcs_label);
  ar("runs", loss.runs);
  ar("outcome", loss.outcome);
  ar("time", loss.time);
}

void fields(codec::Archive& ar, DailyLosses& losses) {
  ar("day", losses.day);
  ar("jobs", losses.jobs);
  ar("nodes", losses.nodes);
}

namespace {

std::uint32_t day_of(TimeS time) { return static_cast<std::uint32_t>(time.v / Goodput::kDayS); }

ResourceTime held_each_second(const model::Job& job) {
  ResourceTime held;
  for (const model::NodeShare& share : job.allocation->shares) held += {share.cpus, model::gpu_count(share)};
  return held;
}

/// Job::run_time() is 0 for a job that is being requeued.
std::int64_t ran_s(const model::Job& job, TimeS end) {
  if (job.state.base != model::JobBase::pending) return job.run_time(end);
  return job.suspend_time ? end - job.suspend_time + job.ran_before_suspend_s : end - job.start_time;
}

template <class T, class Change>
void edit_day(PersistentMap<T>& days, std::uint32_t day, Change change) {
  const T* known = days.find(day);
  auto copy = known ? std::make_shared<T>(*known) : std::make_shared<T>();
  copy->day = day;
  change(*copy);
  days.set(day, std::move(copy));
}

template <class T>
void erase_days_before(PersistentMap<T>& days, std::uint32_t first_kept) {
  PersistentMap(days).for_each([&](std::uint64_t day, const auto&) {
    if (day < first_kept) days.erase(day);
    return day < first_kept;
  });
}

template <class T>
void code_days(codec::Archive& ar, const char* name, PersistentMap<T>& days) {
  std::vector<T> list;
  days.for_each([&](std::uint64_t, const auto& each) {
    list.push_back(*each);
    return true;
  });
  ar(name, list);
  if (!ar.fills()) return;
  for (const T& each : list) days.set(each.day, std::make_shared<const T>(each));
}

struct GoodputParts {
  TimeS &since, &counted_until;
  PersistentMap<GoodputDay>& days;
  PersistentMap<DailyLosses>& losses;
};

void fields(codec::Archive& ar, GoodputParts& parts) {
  ar("since", parts.since);
  ar("counted_until", parts.counted_until);
  code_days(ar, "days", parts.days);
  code_days(ar, "losses", parts.losses);
}

void add_loss(std::vector<Loss>& losses, Loss loss) {
  constexpr std::size_t kEachDayMax = 32;
  const auto key = [](const Loss& each) { return std::tie(each.job.v, each.user_id, each.node); };
  const auto known = std::ranges::find(losses, key(loss), key);
  if (known != losses.end()) {
    loss.runs += known->runs;
    loss.time += known->time;
    *known = std::move(loss);
    return;
  }
  losses.push_back(std::move(loss));
  if (losses.size() > kEachDayMax)
    losses.erase(std::ranges::min_element(losses, {}, [](const Loss& each) { return each.time.weight(); }));
}

}  // namespace

template <class Change>
void Goodput::spread(TimeS begin, TimeS end, Change change) {
  for (begin = std::max({begin, since_, end - (kDaysMax - 1) * kDayS}); begin < end;) {
    const TimeS until = std::min(end, TimeS{(day_of(begin) + 1) * kDayS});
    edit_day(days_, day_of(begin), [&](GoodputDay& day) { change(day, until - begin); });
    begin = until;
  }
}

void Goodput::count_capacity(const PersistentMap<model::Node>& nodes, TimeS now) {
  if (!since_ || now < since_) since_ = counted_until_ = now;
  if (now == counted_until_) return;
  ResourceTime all, unavailable;
  CapacityReader reader;
  nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!counts_as_capacity(*node)) return true;
    const ResourceTime own = reader.each_second(*node);
    all += own;
    if (node->jobs.empty() && (!node->usable() || node->asleep())) unavailable += own;
    return true;
  });
  spread(std::exchange(counted_until_, now), now, [&](GoodputDay& day, std::int64_t seconds) {
    day.capacity += all.times(seconds);
    day.unavailable += unavailable.times(seconds);
  });
  const std::uint32_t first_kept = day_of(now) - std::min(day_of(now), kDaysMax - 1);
  erase_days_before(days_, first_kept);
  erase_days_before(losses_, first_kept);
}

/// A run that was suspended counts as if it had begun later.
void Goodput::add_time(const model::Job& job, model::Outcome outcome, TimeS end) {
  const auto index = static_cast<std::size_t>(outcome);
  const std::int64_t run_s = ran_s(job, end);
  if (run_s <= 0 || index >= GoodputDay::kOutcomes) return;
  const ResourceTime held = held_each_second(job);
  const std::uint64_t idle_gpu_s = job.recovery ? job.recovery->idle_gpus.gpu_seconds(end) : 0;
  const auto busy = [&](std::int64_t seconds) {
    ResourceTime time = held.times(seconds);
    time.gpu_s -=
        std::min(time.gpu_s, idle_gpu_s * static_cast<std::uint64_t>(seconds) / static_cast<std::uint64_t>(run_s));
    return time;
  };
  spread(end - run_s, end, [&](GoodputDay& day, std::int64_t seconds) {
    day.by_outcome[index] += busy(seconds);
    day.idle_gpu_s += held.times(seconds).gpu_s - busy(seconds).gpu_s;
  });
  if (outcome == model::Outcome::success || outcome == model::Outcome::none) return;
  spread(end - std::min<std::int64_t>(run_s, 3600), end,
         [&](GoodputDay& day, std::int64_t seconds) { day.last_hour[index] += busy(seconds); });
}

void Goodput::add_run(const model::Job& job, model::Outcome outcome, const std::string& blamed_node) {
  add_time(job, outcome, job.end_time);
  if (outcome == model::Outcome::success) return;
  const ResourceTime time = held_each_second(job).times(ran_s(job, job.end_time));
  if (time.weight() == 0 && blamed_node.empty()) return;
  edit_day(losses_, day_of(job.end_time), [&](DailyLosses& losses) {
    if (time.weight() != 0)
      add_loss(losses.jobs, {.job = job.array ? job.array->array_job : job.id,
                             .user_id = job.request->user_id,
                             .account = job.request->account.str(),
                             .mcs_label = job.request->mcs_label.str(),
                             .runs = 1,
                             .outcome = outcome,
                             .time = time});
    if (!blamed_node.empty())
      add_loss(losses.nodes, {.node = blamed_node, .runs = 1, .outcome = outcome, .time = time});
  });
}

void Goodput::add_check(const model::Job& job) {
  spread(job.end_time - ran_s(job, job.end_time), job.end_time,
         [&](GoodputDay& day, std::int64_t seconds) { day.checks += held_each_second(job).times(seconds); });
}

void Goodput::add_running(const model::Job& job, TimeS now) { add_time(job, model::Outcome::none, now); }

void Goodput::code(codec::Archive& ar) {
  GoodputParts parts{since_, counted_until_, days_, losses_};
  ar.item(parts);
}

}  // namespace flurm::state

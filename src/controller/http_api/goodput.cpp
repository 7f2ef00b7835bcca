// http_api/goodput.cpp — see goodput.hpp.
#include "http_api/goodput.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>

#include "fmt/chrono.h"
#include "http_api/hours_table.hpp"
#include "state/nodes/node_health.hpp"

namespace flurm::api {
namespace {

using model::Outcome;
using state::Goodput;
using state::GoodputDay;
using state::Loss;
using state::ResourceTime;

constexpr std::string_view kCheckpointAssumption =
    "A run that did not succeed counts as lost entirely, as if its job had no checkpoints. With hourly checkpoints, at "
    "most the last hour of each such run is lost.";

std::string utc_date(std::int64_t day) {
  return fmt::format("{:%F}", fmt::gmtime(static_cast<std::time_t>(day * Goodput::kDayS)));
}

Result<std::int64_t> parse_utc_date(const std::string& text) {
  std::tm time{};
  const char* end = strptime(text.c_str(), "%Y-%m-%d", &time);
  const std::int64_t day = end && *end == '\0' ? timegm(&time) / Goodput::kDayS : -1;
  if (day < 0 || utc_date(day) != text) return fail(Errc::einval, "until: expected a date such as 2026-01-31");
  return day;
}

ResourceTime minus(ResourceTime all, ResourceTime part) {
  return {all.cpu_s - std::min(all.cpu_s, part.cpu_s), all.gpu_s - std::min(all.gpu_s, part.gpu_s)};
}

void add_day(GoodputDay& sum, const GoodputDay& day) {
  sum.capacity += day.capacity;
  sum.unavailable += day.unavailable;
  sum.checks += day.checks;
  sum.idle_gpu_s += day.idle_gpu_s;
  for (std::size_t i = 0; i < GoodputDay::kOutcomes; ++i) {
    sum.by_outcome[i] += day.by_outcome[i];
    sum.last_hour[i] += day.last_hour[i];
  }
}

struct Category {
  std::string_view name;
  ResourceTime time;
};

constexpr auto kFirstLoss = static_cast<std::size_t>(Outcome::error);

ResourceTime sum_of_losses(const std::array<ResourceTime, GoodputDay::kOutcomes>& by_outcome) {
  ResourceTime sum;
  for (std::size_t i = kFirstLoss; i < by_outcome.size(); ++i) sum += by_outcome[i];
  return sum;
}

/// They add up to the capacity, unless CPUs are oversubscribed.
std::vector<Category> categories_of(const GoodputDay& day) {
  std::vector<Category> all = {{"useful", day.by_outcome[static_cast<std::size_t>(Outcome::success)]},
                               {"running", day.by_outcome[static_cast<std::size_t>(Outcome::none)]},
                               {"lost", sum_of_losses(day.by_outcome)},
                               {"idle_in_jobs", {0, day.idle_gpu_s}},
                               {"node_checks", day.checks},
                               {"unavailable", day.unavailable}};
  ResourceTime idle = day.capacity;
  for (const Category& each : all) idle = minus(idle, each.time);
  all.push_back({"idle", idle});
  return all;
}

Json categories_json(Json json, const GoodputDay& day) {
  json.set("capacity", with_hours(Json::object(), day.capacity));
  for (const Category& each : categories_of(day)) json.set(each.name, with_hours(Json::object(), each.time));
  return json;
}

std::vector<Loss> worst_of(std::vector<Loss> losses) {
  constexpr std::size_t kShownMax = 10;
  std::map<std::tuple<std::uint32_t, std::uint32_t, std::string>, Loss> sums;
  for (Loss& each : losses) {
    Loss& sum = sums[{each.job.v, each.user_id, each.node}];
    each.runs += sum.runs;
    each.time += sum.time;
    sum = std::move(each);
  }
  losses.clear();
  for (auto& [key, sum] : sums) losses.push_back(std::move(sum));
  std::ranges::stable_sort(losses, std::greater(),
                           [](const Loss& each) { return std::pair(each.time.weight(), each.runs); });
  losses.resize(std::min(losses.size(), kShownMax));
  return losses;
}

void add_causes(Report& report, const HoursTable& table, const GoodputDay& sum) {
  Json causes = Json::list();
  for (std::size_t i = kFirstLoss; i < GoodputDay::kOutcomes; ++i) {
    if (sum.by_outcome[i].weight() == 0) continue;
    const std::string_view name = model::outcome_name(static_cast<Outcome>(i));
    report.text += (causes.empty() ? table.head("Lost, by cause") : "") + table.row(name, sum.by_outcome[i]);
    causes.add(with_hours(Json::object().set("cause", name), sum.by_outcome[i])
                   .set("last_hour", with_hours(Json::object(), sum.last_hour[i])));
  }
  if (!causes.empty()) report.text += table.row("all, with hourly checkpoints", sum_of_losses(sum.last_hour));
  report.json.set("causes", causes)
      .set("lost_with_hourly_checkpoints", with_hours(Json::object(), sum_of_losses(sum.last_hour)));
}

void add_worst(Report& report, const HoursTable& table, const state::DailyLosses& losses, UserNames& names) {
  Json nodes = Json::list(), jobs = Json::list();
  const auto entry = [](const Loss& loss) {
    return with_hours(Json::object().set("runs", loss.runs).set("cause", model::outcome_name(loss.outcome)), loss.time);
  };
  const auto how = [](const Loss& loss) {
    return count_text(loss.runs, "run") + ", " + std::string(model::outcome_name(loss.outcome));
  };
  for (const Loss& each : worst_of(losses.nodes)) {
    report.text +=
        (nodes.empty() ? table.head("Worst nodes") : "") + table.row(each.node + ": " + how(each), each.time);
    nodes.add(entry(each).set("node", each.node));
  }
  for (const Loss& each : worst_of(losses.jobs)) {
    const std::string user = names.of(each.user_id);
    report.text += (jobs.empty() ? table.head("Worst jobs") : "") +
                   table.row(fmt::format("{} {}: {}", each.job.v, user, how(each)), each.time);
    jobs.add(entry(each).set("job_id", each.job.v).set("user", user));
  }
  report.json.set("worst_nodes", nodes).set("worst_jobs", jobs);
}

Goodput until_now(const State& state, TimeS now) {
  Goodput goodput = state.goodput;
  goodput.count_capacity(state.nodes, now);
  state.active.for_each([&](std::uint64_t, const auto& job) {
    if (job->allocation) goodput.add_running(*job, job->state.completing() ? job->end_time : now);
    return true;
  });
  return goodput;
}

state::DailyLosses visible_losses(const Goodput& goodput, const Viewer& viewer, std::int64_t first, std::int64_t last) {
  state::DailyLosses all;
  goodput.losses().for_each_from(static_cast<std::uint64_t>(first), [&](std::uint64_t, const auto& day) {
    if (day->day > last) return false;
    for (const Loss& each : day->jobs)
      if (viewer.may(Action::view_past_job,
                     {.uid = each.user_id, .account = each.account, .mcs_label = each.mcs_label}))
        all.jobs.push_back(each);
    if (viewer.may(Action::view_node_events)) all.nodes.insert(all.nodes.end(), day->nodes.begin(), day->nodes.end());
    return true;
  });
  return all;
}

}  // namespace

Result<Report> goodput_report(const Asked& asked, UserNames& names, TimeS now) {
  const State& state = *asked.state;
  if (!asked.viewer.may(Action::view_usage))
    return fail(Errc::access_denied,
                "only operators can view goodput (PrivateData=usage, or the accounting daemon has not responded yet)");
  FLURM_TRY(const std::uint64_t days, asked.number("days", 7, 1, Goodput::kDaysMax));
  const std::string until = asked.parameter("until");
  FLURM_TRY(const std::int64_t last,
            until.empty() ? Result<std::int64_t>(now.v / Goodput::kDayS) : parse_utc_date(until));
  const std::int64_t first = std::max<std::int64_t>(last + 1 - static_cast<std::int64_t>(days), 0);
  const Goodput goodput = until_now(state, std::max(now, state.now));
  GoodputDay sum;
  Json by_day = Json::list();
  goodput.days().for_each_from(static_cast<std::uint64_t>(first), [&](std::uint64_t, const auto& day) {
    if (day->day > last) return false;
    add_day(sum, *day);
    by_day.add(categories_json(Json::object().set("date", utc_date(day->day)), *day));
    return true;
  });
  std::string summary = fmt::format("Goodput from {} to {} (UTC).", utc_date(first), utc_date(last));
  if (goodput.since().v > first * Goodput::kDayS)
    summary += fmt::format(" The record begins at {}.", local_time_text(goodput.since()));
  const HoursTable table(sum.capacity);
  Report report{categories_json(Json::object().set("summary", summary), sum).set("days", by_day),
                summary + "\n" + table.head("")};
  for (const Category& each : categories_of(sum)) {
    std::string label(each.name);
    std::ranges::replace(label, '_', ' ');
    report.text += table.row(label, each.time);
  }
  report.text += table.row("capacity", sum.capacity);
  add_causes(report, table, sum);
  add_worst(report, table, visible_losses(goodput, asked.viewer, first, last), names);
  report.json.set("assumption", kCheckpointAssumption);
  report.text += fmt::format("\n{}\n", kCheckpointAssumption);
  return report;
}

}  // namespace flurm::api

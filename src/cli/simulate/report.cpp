// cli/simulate/report.cpp — see report.hpp.
#include "cli/simulate/report.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

#include "base/time_zone.hpp"

namespace flurm::cli {
namespace {

using simulator::Group;
using simulator::Waits;

std::string duration_text(double seconds) {
  if (std::abs(seconds) < 100) return fmt::format("{:.0f} s", seconds);
  return std::abs(seconds) < 4 * 3600 ? fmt::format("{:.1f} min", seconds / 60)
                                      : fmt::format("{:.1f} h", seconds / 3600);
}

std::string percent_text(double share) { return fmt::format("{:.1f}%", 100 * share); }
std::string decimal_text(double value) { return fmt::format("{:.1f}", value); }
std::string integer_text(double value) { return fmt::format("{:.0f}", value); }

std::string change_text(double before, double after) {
  if (before == 0 || std::abs(after / before - 1) < 0.005) return "";
  return fmt::format("{:+.0f}%", 100 * (after / before - 1));
}

using Format = std::string (*)(double);

/// One cell for both scenarios.
template <class Range, class Projection = std::identity>
std::string transition(const Range& values, Format format, Projection project = {}) {
  const std::string before = format(static_cast<double>(std::invoke(project, values.front())));
  const std::string after = format(static_cast<double>(std::invoke(project, values.back())));
  return before == after ? before : before + " -> " + after;
}

/// One column per scenario, and one for the change.
template <class Range, class Projection = std::identity>
void add_figure(Section& section, const char* name, const Range& values, Format format, Projection project = {}) {
  const auto number = [&](const auto& each) { return static_cast<double>(std::invoke(project, each)); };
  auto& row = section.rows.emplace_back(1, name);
  for (const auto& each : values) row.push_back(format(number(each)));
  if (values.size() > 1) row.push_back(change_text(number(values.front()), number(values.back())));
}

void add_waits(Section& section, const std::vector<Waits>& waits) {
  add_figure(section, "mean wait", waits, duration_text, &Waits::mean_s);
  add_figure(section, "median wait", waits, duration_text, &Waits::median_s);
  add_figure(section, "95th percentile", waits, duration_text, &Waits::p95_s);
  add_figure(section, "longest wait", waits, duration_text, &Waits::max_s);
  add_figure(section, "mean slowdown", waits, decimal_text, &Waits::slowdown);
}

Section inputs_section(const SimulationReport& report) {
  const simulator::Statistics& statistics = report.statistics;
  Section out{.title = "Input"};
  out.remarks = {fmt::format("jobs: {} from {}", report.experiment.workload.jobs.size(), report.experiment.source),
                 fmt::format("period: {} to {} {}", kLocalZone.text(statistics.begin), kLocalZone.text(statistics.end),
                             kLocalZone.split(statistics.end).tm_zone)};
  for (std::size_t i = 0; i < report.outcomes.size(); ++i) {
    const Variant& variant = report.experiment.variants[i];
    out.remarks.push_back(fmt::format("{}: {} ({} CPUs, {} GPUs)", variant.name, variant.description,
                                      report.outcomes[i].cpus, report.outcomes[i].gpus));
  }
  return out;
}

Section changes_section(const std::vector<simulator::SettingChange>& changes) {
  Section out{.title = "Settings that differ", .rows = {{"setting", "baseline", "proposed"}}, .text_columns = 3};
  const auto shown = [](const std::string& value) { return value.empty() ? "(not set)" : value; };
  for (const simulator::SettingChange& each : changes)
    out.rows.push_back({each.scope + (each.scope.empty() || each.key.empty() ? "" : " ") + each.key, shown(each.before),
                        shown(each.after)});
  return out;
}

std::string range_text(const simulator::Trials& trials, double Waits::* figure) {
  const std::string least = duration_text(trials.least(figure)), most = duration_text(trials.most(figure));
  return least == most ? least : least + " to " + most;
}

Section noise_section(const SimulationReport& report) {
  const auto& trials = report.trials;
  if (trials.empty() || trials.front().waits.size() == 1) {
    if (report.outcomes.size() == 1) return {};
    return {.title = "Noise", .remarks = {"Not measured. Chance can move a mean wait by 20%; add --trials 5 to see."}};
  }
  Section out{.title = "Noise", .rows = {{""}, {"mean wait"}, {"longest wait"}}};
  for (std::size_t i = 0; i < trials.size(); ++i) {
    out.rows[0].push_back(report.experiment.variants[i].name);
    out.rows[1].push_back(range_text(trials[i], &Waits::mean_s));
    out.rows[2].push_back(range_text(trials[i], &Waits::max_s));
  }
  out.remarks = {
      fmt::format("These are the ranges of {} trials, in which run times differ by up to 1%.", trials[0].waits.size())};
  if (trials.size() > 1)
    out.remarks.emplace_back(
        trials[1].is_clearly_below(trials[0])   ? "The proposal's mean wait is shorter in all of them."
        : trials[0].is_clearly_below(trials[1]) ? "The proposal's mean wait is longer in all of them."
                                                : "The ranges overlap, so the change may be chance.");
  return out;
}

Section suggestion_section(const SimulationReport& report) {
  if (report.orders.empty()) return {};
  Section out{.title = "Backfill policies", .rows = {{"BackfillOrder", "mean wait", "change", "longest wait"}}};
  const auto& [present, baseline] = report.orders.front();
  for (const auto& [name, trials] : report.orders)
    out.rows.push_back({fmt::format("{}{}", name, name == present ? " (baseline)" : ""),
                        range_text(trials, &Waits::mean_s),
                        change_text(baseline.mean_of(&Waits::mean_s), trials.mean_of(&Waits::mean_s)),
                        range_text(trials, &Waits::max_s)});
  out.remarks = {report.suggested_order == present
                     ? fmt::format("Suggestion: keep BackfillOrder={}. No other policy clearly shortens the mean wait "
                                   "without making the longest wait much longer.",
                                   present)
                     : fmt::format("Suggestion: set BackfillOrder={} in flurm.conf.", report.suggested_order)};
  out.remarks.emplace_back("This change is the mean of all trials; the tables below show the first trial.");
  const simulator::Fidelity& fidelity = report.statistics.fidelity;
  const auto [less, more] = std::minmax(fidelity.recorded.mean_s, fidelity.simulated.mean_s);
  if (fidelity.jobs != 0 && more > 2 * less + 60)
    out.remarks.push_back(
        fmt::format("Warning: the baseline's mean wait is {}, but the recorded one {}. Check the configuration and the "
                    "assumptions before you act on this.",
                    duration_text(fidelity.simulated.mean_s), duration_text(fidelity.recorded.mean_s)));
  return out;
}

Section summary_section(const simulator::Statistics& statistics) {
  const Group& all = statistics.all;
  const auto& totals = statistics.totals;
  Section out{.title = "Summary", .rows = {{"", "baseline", "proposed", "change"}}};
  if (totals.size() == 1) out.rows.front().resize(2);
  if (all.jobs != 0) add_waits(out, all.waits);
  add_figure(out, "CPU utilization", all.utilization, percent_text);
  if (has_gpus(statistics)) {
    add_figure(out, "GPU utilization", all.gpu_utilization, percent_text);
    add_figure(out, "GPUs idle while jobs wait", totals, percent_text,
               &simulator::ScenarioTotals::gpus_idle_while_wanted);
  }
  using Totals = simulator::ScenarioTotals;
  for (const auto& [name, count] : {std::pair{"jobs preempted", &Totals::preempted},
                                    {"jobs promoted", &Totals::promoted},
                                    {"jobs held by a budget", &Totals::held_by_budget},
                                    {"jobs rejected by a budget", &Totals::rejected_by_budget}})
    if (totals.front().*count + totals.back().*count != 0) add_figure(out, name, totals, integer_text, count);
  add_figure(out, "jobs not run", all.not_run, integer_text);
  if (totals.size() > 1)
    out.remarks.push_back(fmt::format("Of the {} jobs that run in both scenarios, {} wait less and {} wait longer.",
                                      all.jobs, all.earlier, all.later));
  if (totals.size() > 1 && all.earlier + all.later == 0 && all.not_run.front() == all.not_run.back())
    out.remarks.emplace_back(
        "The proposal changes no start. If it should, see whether the assumptions say that a setting is ignored.");
  if (all.not_run.front() + all.not_run.back() != 0)
    out.remarks.emplace_back(
        "Warning: jobs that do not run leave their resources to others, which shortens the waits.");
  return out;
}

Section incomplete_section(const SimulationReport& report) {
  Section out{.title = "Jobs that do not complete",
              .rows = {{"scenario", "outcome", "reason", "jobs", "first"}},
              .text_columns = 3};
  for (std::size_t i = 0; i < report.outcomes.size(); ++i) {
    const auto add = [&](const char* outcome, const workload::Tallies& tallies) {
      for (const auto& [reason, tally] : tallies)
        out.rows.push_back(
            {report.experiment.variants[i].name, outcome, reason, std::to_string(tally.count), tally.first});
    };
    add("rejected", report.statistics.totals[i].rejected);
    add("never started", report.statistics.totals[i].never_started);
    add("cut short", report.statistics.totals[i].cut_short);
  }
  return out;
}

Section groups_section(std::string title, std::string_view by, const std::vector<Group>& groups, std::size_t rows_max,
                       bool shows_gpus) {
  Section out{.title = std::move(title),
              .rows = {{by == "gpus" ? "GPUs" : std::string(by), "jobs", "mean wait", "longest wait", "slowdown",
                        by == "partition" ? "CPU utilization" : "share of CPUs", "not run"}}};
  if (shows_gpus) out.rows[0].insert(out.rows[0].end() - 1, by == "partition" ? "GPU utilization" : "share of GPUs");
  for (const Group& group : std::span(groups).first(std::min(groups.size(), rows_max))) {
    const auto waits = [&](Format format, double Waits::* figure) {
      return group.jobs == 0 ? "-" : transition(group.waits, format, figure);
    };
    out.rows.push_back({group.name.empty() ? "(none)" : group.name, std::to_string(group.jobs),
                        waits(duration_text, &Waits::mean_s), waits(duration_text, &Waits::max_s),
                        waits(decimal_text, &Waits::slowdown), transition(group.utilization, percent_text),
                        transition(group.not_run, integer_text)});
    if (shows_gpus) out.rows.back().insert(out.rows.back().end() - 1, transition(group.gpu_utilization, percent_text));
  }
  if (groups.size() > rows_max)
    out.remarks.push_back(fmt::format("{} more; --json lists all.", groups.size() - rows_max));
  return out;
}

/// Ranks by the jobs that no longer run, then by total waiting time. `sign` is 1 for losses and -1 for gains.
std::vector<Group> most_affected(std::vector<Group> groups, double sign) {
  const auto rank = [sign](const Group& group) {
    return std::pair(sign * (static_cast<double>(group.not_run.back()) - static_cast<double>(group.not_run.front())),
                     sign * group.total_change_s());
  };
  std::erase_if(groups, [&](const Group& group) { return rank(group) < std::pair(0.0, 60.0); });
  std::ranges::stable_sort(groups, std::greater(), rank);
  return groups;
}

Section faults_section(const SimulationReport& report) {
  using simulator::kWidthClasses;
  const auto& all = report.outcomes;
  Section out{.title = "Failures and nodes", .rows = {{"", "baseline", "proposed", "change"}}};
  if (all.size() == 1) out.rows.front().resize(2);
  const auto add_count = [&](const char* name, std::size_t simulator::NodeOutcome::* count) {
    add_figure(out, name, all, integer_text, [&](const auto& each) { return each.nodes.*count; });
  };
  if (report.experiment.variants.front().scenario.faults) {
    for (std::size_t i = 0; i < kWidthClasses.size(); ++i) {
      if (all.front().runs[i].runs == 0) continue;
      const std::string width = i == 0 ? "1 node"
                                : i + 1 == kWidthClasses.size()
                                    ? fmt::format("{} or more nodes", kWidthClasses[i])
                                    : fmt::format("{} to {} nodes", kWidthClasses[i], kWidthClasses[i + 1] - 1);
      add_figure(out, ("failed runs on " + width).c_str(), all, percent_text, [&](const auto& each) {
        return static_cast<double>(each.runs[i].failed) /
               static_cast<double>(std::max<std::uint64_t>(each.runs[i].runs, 1));
      });
    }
    add_figure(out, "CPU hours of failed runs", all, integer_text,
               [](const auto& each) { return each.failed_cpu_s / 3600; });
    add_count("bad nodes", &simulator::NodeOutcome::bad);
    add_count("quarantines of bad nodes", &simulator::NodeOutcome::right_quarantines);
    add_count("quarantines of sound nodes", &simulator::NodeOutcome::wrong_quarantines);
    add_count("bad nodes only reported", &simulator::NodeOutcome::right_reports);
    add_count("sound nodes only reported", &simulator::NodeOutcome::wrong_reports);
  }
  if (all.front().nodes.checks + all.back().nodes.checks != 0) {
    add_count("node checks", &simulator::NodeOutcome::checks);
    add_figure(out, "longest time between checks", all, duration_text,
               [](const auto& each) { return each.nodes.longest_unchecked_s; });
    for (std::size_t i = 0; i < all.size(); ++i)
      if (all[i].nodes.checks == 0) out.rows.back()[i + 1] = "-";
  }
  return out;
}

Section fidelity_section(const simulator::Fidelity& fidelity) {
  if (fidelity.jobs == 0) return {};
  Section out{.title = "Baseline against the recorded waits", .rows = {{"", "recorded", "baseline", "difference"}}};
  add_waits(out, {fidelity.recorded, fidelity.simulated});
  out.remarks.push_back(fmt::format("A job's simulated wait is off by {} on average, and by {} at the median.",
                                    duration_text(fidelity.mean_error_s), duration_text(fidelity.median_error_s)));
  return out;
}

Section forecasts_section(const SimulationReport& report) {
  Section out{
      .title = "Forecasts at submission",
      .rows = {{"scenario", "forecast", "jobs", "without", "median forecast/wait", "mean error", "started later"}},
      .text_columns = 2};
  for (std::size_t i = 0; i < report.forecasts.size(); ++i)
    for (const simulator::ForecastAccuracy& each : report.forecasts[i])
      out.rows.push_back(
          {report.experiment.variants[i].name, &each == &report.forecasts[i].front() ? "by time limits" : "likely",
           std::to_string(each.jobs), std::to_string(each.without_forecast), decimal_text(each.median_ratio),
           duration_text(each.mean_error_s), percent_text(each.late_share)});
  return out;
}

Section skipped_section(const workload::Tallies& skipped) {
  Section out{.title = "Skipped rows", .rows = {{"rows", "reason", "first"}}, .text_columns = 3};
  for (const auto& [reason, tally] : skipped) out.rows.push_back({std::to_string(tally.count), reason, tally.first});
  return out;
}

}  // namespace

std::vector<Section> report_sections(const SimulationReport& report, std::size_t rows_max) {
  const bool gpus = has_gpus(report.statistics);
  std::vector<Section> out = {inputs_section(report),     changes_section(report.changes),
                              suggestion_section(report), summary_section(report.statistics),
                              noise_section(report),      incomplete_section(report),
                              faults_section(report)};
  for (const auto& [by, groups] : report.statistics.breakdowns) {
    if (by == "user") {
      out.push_back(groups_section("Users who gain most", by, most_affected(groups, -1), rows_max / 2, gpus));
      out.push_back(groups_section("Users who lose most", by, most_affected(groups, 1), rows_max / 2, gpus));
    } else if (groups.size() > 1) {
      out.push_back(groups_section(fmt::format("By {}", by == "qos"    ? "QOS"
                                                        : by == "gpus" ? "GPU count"
                                                                       : by),
                                   by, groups, rows_max, gpus));
    }
  }
  out.push_back(fidelity_section(report.statistics.fidelity));
  out.push_back(forecasts_section(report));
  out.push_back(skipped_section(report.experiment.workload.skipped));
  out.push_back({.title = "Assumptions", .remarks = report.experiment.workload.notes});
  return out;
}

}  // namespace flurm::cli
